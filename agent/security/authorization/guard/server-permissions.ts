import { inSlices, type MaybePromise } from "../../../../lib/async/in-slices.ts";
import { BoundedMap } from "../../../../lib/collections/bounded-map.ts";
import type { Clock } from "../../../../lib/env/index.ts";
import { DiscoError, errorCode } from "../../../../lib/errors.ts";
import type { AclTables, AclTokenRecord, HashSecret } from "../../../state/index.ts";
import { anonymousToken, type DefaultPolicy, PermissionsCache, type TokenPermissions } from "../../policy/index.ts";
import type { FoundPermissions, ServerPermissions } from "./found-permissions.ts";
import { watchPermissions } from "./watch-permissions.ts";

/** Maximum number of tokens with cached permissions, and of cached compiled policies. */
const cachedMax = 4096;

/** Names of the root ACLs before Consul 1.4. No token can have one of these as its secret. */
const rootSecrets: ReadonlySet<string> = new Set(["allow", "deny", "manage"]);

/** The permissions of a token that is not stored in this datacenter. */
export interface RemotePermissions extends TokenPermissions {
	/** Wall-clock time at which the permissions must be looked up again. */
	readonly untilMs: number;
}

/**
 * Creates a server's source of permissions. A token's permissions are compiled on first use, and again after any change
 * to a policy, role or token. `hash` must be the same function that the tables use.
 */
export function createServerPermissions(deps: {
	/** Returns the current tables. This is a function because restoring a snapshot replaces them. */
	readonly tables: () => AclTables;
	readonly hash: HashSecret;
	readonly datacenter: string;
	readonly defaultPolicy: DefaultPolicy;
	readonly clock: Clock;
	/**
	 * Finds tokens that are not in the tables. Fails with `ACL_NOT_FOUND`. Without this function, such tokens are
	 * unknown.
	 */
	readonly elsewhere?: ((secret: string) => MaybePromise<RemotePermissions>) | undefined;
}): ServerPermissions {
	const { hash, clock, elsewhere } = deps;
	const compiled = new PermissionsCache({ ...deps, countMax: cachedMax });
	/** Permissions by the hash of the secret. They are valid for `tables` at `index`. */
	const cache = new BoundedMap<string, FoundPermissions>({ entriesMax: cachedMax });
	let tables = deps.tables();
	let index = tables.index;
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
		// The token can change while large policies are being compiled, so look it up again. If it is unchanged, its
		// policies are now cached.
		if (permissions instanceof Promise) return permissions.then(() => permissionsOf(secret));
		return { accessorId, permissions, expiresMs, generation };
	}

	function find(secret: string, key: string): MaybePromise<FoundPermissions> {
		if (rootSecrets.has(secret)) throw new DiscoError("ACL_ROOT_DENIED", "Cannot resolve root ACL");

		const token = tables.tokens.withSecret(secret).value;
		if (token !== undefined) return compile(token, secret);
		if (elsewhere !== undefined) return adoptRemote(elsewhere(secret), key);
		if (secret !== anonymousToken.secretId) throw tokenNotFound();
		return anonymousPermissions();
	}

	function adoptRemote(lookup: MaybePromise<RemotePermissions>, key: string): MaybePromise<FoundPermissions> {
		const toFound = ({ accessorId, permissions, untilMs: expiresMs }: RemotePermissions) => {
			return { accessorId, permissions, expiresMs, generation };
		};

		if (!(lookup instanceof Promise)) return toFound(lookup);
		return lookup.then(
			(result) => {
				clearCacheIfOutdated();
				return remember(key, toFound(result));
			},
			(error: unknown) => {
				const isAnonymous = key === hash(anonymousToken.secretId);
				if (isAnonymous && errorCode(error) === "ACL_NOT_FOUND") return anonymousPermissions();
				throw error;
			},
		);
	}

	/** The first leader creates the anonymous token. Until then, it has no policies. */
	function anonymousPermissions(): FoundPermissions {
		return {
			accessorId: anonymousToken.accessorId,
			permissions: compiled.permissionsOf(noGrants),
			expiresMs: Number.POSITIVE_INFINITY,
			generation,
		};
	}

	function hasExpired({ expiresMs }: FoundPermissions): boolean {
		return expiresMs !== Number.POSITIVE_INFINITY && expiresMs <= clock.nowMs();
	}

	function remember(key: string, found: FoundPermissions): FoundPermissions {
		cache.set(key, found);
		return found;
	}

	function permissionsOf(given: string): MaybePromise<FoundPermissions> {
		clearCacheIfOutdated();

		const secret = given === "" ? anonymousToken.secretId : given;
		const key = hash(secret);
		const cachedPermissions = cache.peek(key);
		if (cachedPermissions !== undefined && !hasExpired(cachedPermissions)) return cachedPermissions;

		const found = find(secret, key);
		if (found instanceof Promise) return found;
		if (hasExpired(found)) throw tokenNotFound();
		return remember(key, found);
	}

	return {
		permissionsOf,
		isCurrent(found) {
			clearCacheIfOutdated();
			return found.generation === generation && !hasExpired(found);
		},
		whenChanged: watchPermissions({ tables: deps.tables, permissionsOf, clock }),
	};
}

const noGrants = { policies: [], serviceIdentities: [], nodeIdentities: [], templatedPolicies: [] };

/** The message must match Consul's, because Consul agents compare it to decide whether to retry. */
function tokenNotFound(): DiscoError {
	return new DiscoError("ACL_NOT_FOUND", "ACL not found");
}
