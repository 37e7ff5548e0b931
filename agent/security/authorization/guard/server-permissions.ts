import { inSlices, type MaybePromise } from "../../../../lib/async/in-slices.ts";
import { BoundedMap } from "../../../../lib/collections/bounded-map.ts";
import type { Clock } from "../../../../lib/env/index.ts";
import { DiscoError, errorCode } from "../../../../lib/errors.ts";
import { uncheckedTokenText } from "../../../../protocol/api/matched-texts.ts";
import type { AclTables, AclTokenRecord, HashSecret } from "../../../state/index.ts";
import { anonymousToken, type DefaultPolicy, PermissionsCache, type TokenPermissions } from "../../policy/index.ts";
import type { FoundPermissions, ServerPermissions } from "./found-permissions.ts";
import { watchPermissions } from "./watch-permissions.ts";

/** Maximum size of each cache: the permissions of tokens, and the compiled policies. */
const cachedMax = 4096;

/** Before Consul 1.4, these names referred to built-in root ACLs. As in Consul, they are rejected as token secrets. */
const rootSecrets: ReadonlySet<string> = new Set(["allow", "deny", "manage"]);

/** The permissions of a token that is not stored in this datacenter. */
export interface RemotePermissions extends TokenPermissions {
	/** Wall-clock time at which the permissions must be looked up again. */
	readonly untilMs: number;
}

/**
 * Creates a server's source of permissions. A token's permissions are compiled on first use, and again after any change
 * to a policy, role or token. `hash` must be the function that the ACL tables use to hash secrets.
 */
export function createServerPermissions(deps: {
	/** Returns the current tables. This is a function because restoring a snapshot replaces them. */
	readonly tables: () => AclTables;
	readonly hash: HashSecret;
	readonly datacenter: string;
	readonly defaultPolicy: DefaultPolicy;
	readonly clock: Clock;
	/**
	 * Looks up a token that is not in the tables, normally by querying the primary datacenter. Fails with `ACL_NOT_FOUND`
	 * if the token does not exist there either. If this function is absent, such tokens are treated as unknown.
	 */
	readonly findRemote?: ((secret: string) => MaybePromise<RemotePermissions>) | undefined;
	/** Returns whether the tables may lack tokens that the cluster has. Such tokens are refused with another message. */
	readonly mayLackTokens?: () => boolean;
}): ServerPermissions {
	const { hash, clock, findRemote, mayLackTokens = () => false } = deps;
	const compiled = new PermissionsCache({ ...deps, countMax: cachedMax });
	/** Permissions, keyed by the hash of the secret. They are valid only while `tables` and `index` are current. */
	const cache = new BoundedMap<string, FoundPermissions>({ entriesMax: cachedMax });
	let tables = deps.tables();
	let index = tables.index;
	// Increases whenever the cache is cleared, so that `isCurrent` can recognize earlier results.
	let generation = 0;

	function clearCacheIfOutdated(): void {
		const current = deps.tables();
		if (current === tables && current.index === index) return;

		cache.clear();
		generation++;
		tables = current;
		index = current.index;
	}

	function compile(token: AclTokenRecord, secret: string): MaybePromise<FoundPermissions> {
		const { accessorId, expiresMs = Number.POSITIVE_INFINITY } = token;
		const permissions = inSlices(compiled.permissionsInSteps(tables.resolve(token)), clock);
		// Large policies are compiled asynchronously, and the token can change in the meantime, so start the lookup again
		// afterwards. If the token is unchanged, the second lookup finds its policies already compiled.
		if (permissions instanceof Promise) return permissions.then(() => getPermissions(secret));
		return { accessorId, permissions, expiresMs, generation };
	}

	function resolveUncached(secret: string, secretHash: string): MaybePromise<FoundPermissions> {
		if (rootSecrets.has(secret)) throw new DiscoError("ACL_ROOT_DENIED", "Cannot resolve root ACL");

		const token = tables.tokens.withSecret(secret).value;
		if (token !== undefined) return compile(token, secret);
		if (findRemote !== undefined) return convertRemote(findRemote(secret), secretHash);
		if (secret !== anonymousToken.secretId) throw mayLackTokens() ? tokenUnchecked() : tokenNotFound();
		return anonymousPermissions();
	}

	// Converts the result of a remote lookup. A result that arrives asynchronously is cached here, because
	// `getPermissions` caches only synchronous ones.
	function convertRemote(lookup: MaybePromise<RemotePermissions>, secretHash: string): MaybePromise<FoundPermissions> {
		const toFound = ({ accessorId, permissions, untilMs: expiresMs }: RemotePermissions) => {
			return { accessorId, permissions, expiresMs, generation };
		};

		if (!(lookup instanceof Promise)) return toFound(lookup);
		return lookup.then(
			(result) => {
				clearCacheIfOutdated();
				return addToCache(secretHash, toFound(result));
			},
			(error: unknown) => {
				const isAnonymous = secretHash === hash(anonymousToken.secretId);
				if (isAnonymous && errorCode(error) === "ACL_NOT_FOUND") return anonymousPermissions();
				throw error;
			},
		);
	}

	/**
	 * Returns the permissions that anonymous requests have until the first leader has created the anonymous token: only
	 * the default policy applies.
	 */
	function anonymousPermissions(): FoundPermissions {
		return {
			accessorId: anonymousToken.accessorId,
			permissions: compiled.getPermissions(noGrants),
			expiresMs: Number.POSITIVE_INFINITY,
			generation,
		};
	}

	function hasExpired({ expiresMs }: FoundPermissions): boolean {
		return expiresMs !== Number.POSITIVE_INFINITY && expiresMs <= clock.nowMs();
	}

	function addToCache(secretHash: string, found: FoundPermissions): FoundPermissions {
		cache.set(secretHash, found);
		return found;
	}

	function getPermissions(requestSecret: string): MaybePromise<FoundPermissions> {
		clearCacheIfOutdated();

		const secret = requestSecret === "" ? anonymousToken.secretId : requestSecret;
		const secretHash = hash(secret);
		const cachedPermissions = cache.peek(secretHash);
		if (cachedPermissions !== undefined && !hasExpired(cachedPermissions)) return cachedPermissions;

		const found = resolveUncached(secret, secretHash);
		if (found instanceof Promise) return found;
		if (hasExpired(found)) throw tokenNotFound();
		return addToCache(secretHash, found);
	}

	return {
		getPermissions,
		isCurrent(found) {
			clearCacheIfOutdated();
			return found.generation === generation && !hasExpired(found);
		},
		whenChanged: watchPermissions({ tables: deps.tables, getPermissions, clock }),
	};
}

const noGrants = { policies: [], serviceIdentities: [], nodeIdentities: [], templatedPolicies: [] };

/** The message must match Consul's, because Consul agents compare it to decide whether to retry. */
function tokenNotFound(): DiscoError {
	return new DiscoError("ACL_NOT_FOUND", "ACL not found");
}

/** Keeps the code and Consul's text, so that no agent mistakes the refusal for an outage and applies `down_policy`. */
function tokenUnchecked(): DiscoError {
	return new DiscoError(
		"ACL_NOT_FOUND",
		`ACL not found: ${uncheckedTokenText}, because this server does not know it, and has no leader or has not caught up with it yet`,
	);
}
