import { inSlices, type MaybeLater } from "../../../lib/async/in-slices.ts";
import { BoundedMap } from "../../../lib/collections/bounded-map.ts";
import type { Clock } from "../../../lib/env/index.ts";
import { DiscoError, errorCode, errorMessage } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import { sha256 } from "../../../lib/node/index.ts";
import type { AclConfig } from "../../config/index.ts";
import type { AclExpandedToken } from "../../endpoints/index.ts";
import type { PermissionsElsewhere } from "../../security/authorization/index.ts";
import {
	allowAll,
	type Granted,
	PermissionsCache,
	type PermissionsSource,
	type TokenPermissions,
} from "../../security/policy/index.ts";

export interface ClientPermissionsOptions {
	readonly config: AclConfig;
	readonly datacenter: string;
	/** Asks a server for the token with this secret. An empty secret stands for the anonymous token. */
	readonly readToken: (secret: string) => Promise<AclExpandedToken | undefined>;
	/**
	 * Returns what the token grants according to this server's copies of policies and roles; undefined if one of them is not copied yet. A
	 * client agent has no copies, and uses those in the answer.
	 */
	readonly copiedGrants?: (response: AclExpandedToken) => Granted | undefined;
	readonly clock: Clock;
	readonly logger: Logger;
}

/** Limits the tokens whose rights are cached. The least recently used one is removed first. */
const tokensMax = 4096;

/** How long everything is allowed after a server has said that its ACLs are off. Consul's clients wait as long. */
const offMs = 30_000;

/** The accessor ID that Consul shows for a token that no server could be asked about. */
const unknownAccessorId = "primary-dc-down";

/** Codes of answers that are about the token itself. All others mean that no server could answer. */
const refusals: ReadonlySet<string> = new Set(["ACL_NOT_FOUND", "ACL_ROOT_DENIED", "PERMISSION_DENIED"]);

/** For this long, the answer stays the same if no server has confirmed it. */
const unconfirmedMs = 1_000;

interface CachedPermissions extends PermissionsElsewhere {
	readonly answer: AclExpandedToken;
	readonly askedMs: number;
	readonly ttlMs: number;
	/** Wall-clock time; `Infinity` for a token that does not expire. */
	readonly expiresMs: number;
}

/**
 * Returns the rights of tokens at a client agent. It asks a server and caches the answer for the shortest of `token_ttl`, `policy_ttl` and
 * `role_ttl` that concerns the token. While no server answers, `down_policy` decides.
 */
export function createClientPermissions(options: ClientPermissionsOptions): AskedPermissions {
	return new ClientPermissions(options);
}

export interface AskedPermissions extends PermissionsSource {
	permissionsOf(secret: string): MaybeLater<PermissionsElsewhere>;
}

class ClientPermissions implements AskedPermissions {
	readonly #options: ClientPermissionsOptions;
	readonly #compiled: PermissionsCache;
	readonly #down: TokenPermissions;
	/** By the hash of the secret. */
	readonly #cache = new BoundedMap<string, CachedPermissions>({ entriesMax: tokensMax });
	readonly #asking = new Map<string, Promise<PermissionsElsewhere>>();
	#offUntilMs = 0;

	constructor(options: ClientPermissionsOptions) {
		const { datacenter, config } = options;
		const { defaultPolicy, downPolicy } = config;
		this.#options = options;
		this.#compiled = new PermissionsCache({ datacenter, defaultPolicy, countMax: tokensMax });
		const isStatic = downPolicy === "allow" || downPolicy === "deny";
		const whenDown = new PermissionsCache({
			datacenter,
			defaultPolicy: isStatic ? downPolicy : defaultPolicy,
			countMax: 1,
		});
		this.#down = { accessorId: unknownAccessorId, permissions: whenDown.permissionsOf(nothing) };
	}

	permissionsOf(secret: string): MaybeLater<PermissionsElsewhere> {
		const { clock, config } = this.#options;
		const nowMs = clock.monotonicMs();
		if (nowMs < this.#offUntilMs) return this.#unconfirmed({ accessorId: "", permissions: allowAll });
		const key = sha256(secret);
		const cached = this.#cache.peek(key);
		if (cached === undefined) return this.#ask(secret, key);
		if (cached.expiresMs <= clock.nowMs()) throw tokenNotFound();
		if (nowMs - cached.askedMs < cached.ttlMs) {
			const present = this.#withCopies(cached);
			if (present instanceof Promise) return present.then(() => this.permissionsOf(secret));
			if (present !== undefined) return this.#keep(key, present);
		}
		const response = this.#ask(secret, key);
		if (config.downPolicy !== "async-cache") return response;
		// The next request gets the new rights, or learns that the token does not exist any more.
		response.catch(() => undefined);
		return this.#unconfirmed(cached);
	}

	/** Requests that arrive while a server is being asked share its answer. */
	#ask(secret: string, key: string): Promise<PermissionsElsewhere> {
		const asking = this.#asking.get(key) ?? this.#askServer(secret, key).finally(() => this.#asking.delete(key));
		this.#asking.set(key, asking);
		return asking;
	}

	async #askServer(secret: string, key: string): Promise<PermissionsElsewhere> {
		let found: AclExpandedToken | undefined;
		try {
			found = await this.#options.readToken(secret);
			if (found === undefined) throw tokenNotFound();
		} catch (error) {
			return this.#withoutResponse(error, key);
		}
		return this.#keep(key, await this.#compile(found));
	}

	/** Decides about a token that a server has refused or could not be asked about. */
	#withoutResponse(error: unknown, key: string): PermissionsElsewhere {
		const { clock, logger, copiedGrants } = this.#options;
		if (refusals.has(errorCode(error) ?? "")) {
			this.#cache.delete(key);
			throw error;
		}
		// A server enforces its own configuration, even if ACLs are off in the primary datacenter.
		if (errorCode(error) === "ACL_OFF" && copiedGrants === undefined) {
			if (this.#offUntilMs === 0) logger.warn("ACLs are off on the servers, so this agent allows every request");
			this.#offUntilMs = clock.monotonicMs() + offMs;
			return this.#unconfirmed({ accessorId: "", permissions: allowAll });
		}
		logger.error("failed to ask a server about a token; acl.down_policy decides", { error: errorMessage(error) });
		return this.#withoutServer(key, this.#cache.peek(key));
	}

	/** Extends the time for which rights are cached, or decides without them. */
	#withoutServer(key: string, cached: CachedPermissions | undefined): PermissionsElsewhere {
		const { clock, config } = this.#options;
		const { downPolicy } = config;
		if (cached !== undefined && (downPolicy === "extend-cache" || downPolicy === "async-cache")) {
			const untilMs = Math.min(cached.expiresMs, clock.nowMs() + cached.ttlMs);
			return this.#keep(key, { ...cached, askedMs: clock.monotonicMs(), untilMs });
		}
		this.#cache.delete(key);
		return this.#unconfirmed(this.#down);
	}

	#unconfirmed({
		accessorId,
		permissions,
		expiresMs = Number.POSITIVE_INFINITY,
	}: TokenPermissions & Partial<CachedPermissions>) {
		return { accessorId, permissions, untilMs: Math.min(expiresMs, this.#options.clock.nowMs() + unconfirmedMs) };
	}

	/**
	 * Returns the rights with the present copies of policies and roles; undefined if a server has to be asked again. While large policies are compiled,
	 * it returns a promise, and the caller has to ask again afterwards.
	 */
	#withCopies(cached: CachedPermissions): CachedPermissions | undefined | Promise<unknown> {
		const { copiedGrants } = this.#options;
		if (copiedGrants === undefined) return cached;
		const granted = copiedGrants(cached.answer);
		if (granted === undefined) return undefined;
		const permissions = inSlices(this.#compiled.permissionsInSteps(granted), this.#options.clock);
		return permissions instanceof Promise ? permissions : { ...cached, permissions };
	}

	async #compile(answer: AclExpandedToken): Promise<CachedPermissions> {
		const { token, policies, roles } = answer;
		const { clock, config, copiedGrants } = this.#options;
		const { tokenTtlMs, policyTtlMs, roleTtlMs } = config;
		const holders = [token, ...roles];
		const granted: Granted = {
			policies,
			serviceIdentities: holders.flatMap(({ serviceIdentities }) => serviceIdentities),
			nodeIdentities: holders.flatMap(({ nodeIdentities }) => nodeIdentities),
			templatedPolicies: holders.flatMap(({ templatedPolicies }) => templatedPolicies),
		};
		const ttlMs = Math.min(
			tokenTtlMs,
			policies.length === 0 ? Number.POSITIVE_INFINITY : policyTtlMs,
			roles.length === 0 ? Number.POSITIVE_INFINITY : roleTtlMs,
		);
		const nowMs = clock.nowMs();
		// The server has just accepted the token. If it seems to have expired, this machine's clock is wrong, and the server has to be asked often.
		const isClockWrong = token.expiresMs !== undefined && token.expiresMs <= nowMs;
		const expiresMs = isClockWrong ? Number.POSITIVE_INFINITY : (token.expiresMs ?? Number.POSITIVE_INFINITY);
		const lifeMs = isClockWrong ? Math.min(ttlMs, unconfirmedMs) : ttlMs;
		return {
			accessorId: token.accessorId,
			askedMs: clock.monotonicMs(),
			permissions: await inSlices(
				this.#compiled.permissionsInSteps(copiedGrants?.(answer) ?? granted),
				this.#options.clock,
			),
			answer,
			ttlMs: lifeMs,
			expiresMs,
			untilMs: Math.min(expiresMs, nowMs + lifeMs),
		};
	}

	#keep(key: string, cached: CachedPermissions): CachedPermissions {
		this.#cache.set(key, cached);
		return cached;
	}
}

const nothing: Granted = { policies: [], serviceIdentities: [], nodeIdentities: [], templatedPolicies: [] };

function tokenNotFound(): DiscoError {
	return new DiscoError("ACL_NOT_FOUND", "ACL not found");
}
