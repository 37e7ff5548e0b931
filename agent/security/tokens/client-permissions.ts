import { inSlices, type MaybePromise } from "../../../lib/async/in-slices.ts";
import { BoundedMap } from "../../../lib/collections/bounded-map.ts";
import type { Clock } from "../../../lib/env/index.ts";
import { DiscoError, type ErrorCode, errorCode, errorMessage } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import { sha256 } from "../../../lib/node/index.ts";
import type { AclConfig } from "../../config/index.ts";
import type { AclExpandedToken } from "../../endpoints/index.ts";
import type { RemotePermissions } from "../authorization/index.ts";
import {
	allowAll,
	type Granted,
	PermissionsCache,
	type PermissionsSource,
	type TokenPermissions,
} from "../policy/index.ts";

export interface ClientPermissionsOptions {
	readonly config: AclConfig;
	readonly datacenter: string;
	/** Fetches the token with this secret from a server. An empty secret stands for the anonymous token. */
	readonly readToken: (secret: string) => Promise<AclExpandedToken | undefined>;
	/**
	 * Set only on servers in a secondary datacenter. Returns what the token grants according to the locally replicated
	 * policies and roles, or undefined if one of them has not been replicated yet. A client agent has no replicas and
	 * uses the policies and roles in the reply.
	 */
	readonly replicatedGrants?: (reply: AclExpandedToken) => Granted | undefined;
	readonly clock: Clock;
	readonly logger: Logger;
}

/** The maximum number of tokens whose permissions are cached. The least recently used is evicted first. */
const tokensMax = 4096;

/**
 * How long everything is allowed after a server reports that its ACLs are off. Consul's clients use the same duration.
 */
const aclOffMs = 30_000;

/** The accessor ID that Consul shows for a token that could not be resolved because no server was reachable. */
const unknownAccessorId = "primary-dc-down";

/** Error codes that concern the token itself. Any other code means that no server could handle the request. */
const tokenErrorCodes: ReadonlySet<string> = new Set<ErrorCode>([
	"ACL_NOT_FOUND",
	"ACL_ROOT_DENIED",
	"PERMISSION_DENIED",
]);

/** How long callers may rely on permissions that no server has confirmed, such as those from `down_policy`. */
const unconfirmedMs = 1_000;

interface CachedPermissions extends RemotePermissions {
	readonly reply: AclExpandedToken;
	readonly fetchedAtMs: number;
	readonly ttlMs: number;
	/** Wall-clock time; `Infinity` for a token that does not expire. */
	readonly expiresMs: number;
}

/**
 * Resolves the permissions of tokens on a client agent. It fetches each token from a server and caches the reply for
 * the shortest of `token_ttl`, `policy_ttl` and `role_ttl` that applies to the token. While no server responds,
 * `down_policy` applies.
 */
export function createClientPermissions(options: ClientPermissionsOptions): RemotePermissionsSource {
	return new ClientPermissions(options);
}

export interface RemotePermissionsSource extends PermissionsSource {
	getPermissions(secret: string): MaybePromise<RemotePermissions>;
}

class ClientPermissions implements RemotePermissionsSource {
	readonly #options: ClientPermissionsOptions;
	readonly #compiled: PermissionsCache;
	readonly #downPermissions: TokenPermissions;
	/** Keyed by the hash of the secret. */
	readonly #cache = new BoundedMap<string, CachedPermissions>({ entriesMax: tokensMax });
	readonly #inFlight = new Map<string, Promise<RemotePermissions>>();
	#aclOffUntilMs = 0;

	constructor(options: ClientPermissionsOptions) {
		const { datacenter, config } = options;
		const { defaultPolicy, downPolicy } = config;
		this.#options = options;
		this.#compiled = new PermissionsCache({ datacenter, defaultPolicy, countMax: tokensMax });

		const isFixedPolicy = downPolicy === "allow" || downPolicy === "deny";
		const whenDown = new PermissionsCache({
			datacenter,
			defaultPolicy: isFixedPolicy ? downPolicy : defaultPolicy,
			countMax: 1,
		});
		this.#downPermissions = { accessorId: unknownAccessorId, permissions: whenDown.getPermissions(noGrants) };
	}

	getPermissions(secret: string): MaybePromise<RemotePermissions> {
		const { clock, config } = this.#options;
		const nowMs = clock.monotonicMs();
		if (nowMs < this.#aclOffUntilMs) return this.#withShortValidity({ accessorId: "", permissions: allowAll });

		const key = sha256(secret);
		const cached = this.#cache.peek(key);
		if (cached === undefined) return this.#fetchOnce(secret, key);
		if (cached.expiresMs <= clock.nowMs()) throw tokenNotFound();

		if (nowMs - cached.fetchedAtMs < cached.ttlMs) {
			const current = this.#applyReplicas(cached);
			if (current instanceof Promise) return current.then(() => this.getPermissions(secret));
			if (current !== undefined) return this.#store(key, current);
		}

		const refreshed = this.#fetchOnce(secret, key);
		if (config.downPolicy !== "async-cache") return refreshed;

		// Refresh in the background. The next request gets the new permissions, or learns that the token no longer exists.
		refreshed.catch(() => undefined);
		return this.#withShortValidity(cached);
	}

	/** Fetches a token's permissions. Concurrent requests for the same token share one call to the server. */
	#fetchOnce(secret: string, key: string): Promise<RemotePermissions> {
		const request = this.#inFlight.get(key) ?? this.#fetch(secret, key).finally(() => this.#inFlight.delete(key));
		this.#inFlight.set(key, request);
		return request;
	}

	async #fetch(secret: string, key: string): Promise<RemotePermissions> {
		let found: AclExpandedToken | undefined;
		try {
			found = await this.#options.readToken(secret);
			if (found === undefined) throw tokenNotFound();
		} catch (error) {
			return this.#handleFetchError(error, key);
		}

		return this.#store(key, await this.#compile(found));
	}

	/** Handles a token that a server rejected, or that could not be resolved because the call failed. */
	#handleFetchError(error: unknown, key: string): RemotePermissions {
		const { clock, logger, replicatedGrants } = this.#options;
		if (tokenErrorCodes.has(errorCode(error) ?? "")) {
			this.#cache.delete(key);
			throw error;
		}

		// A client agent allows everything while the servers have ACLs off. A server in a secondary datacenter (which has
		// `replicatedGrants`) enforces its own configuration, even if ACLs are off in the primary datacenter.
		if (errorCode(error) === "ACL_OFF" && replicatedGrants === undefined) {
			if (this.#aclOffUntilMs === 0) logger.warn("ACLs are off on the servers, so this agent allows every request");
			this.#aclOffUntilMs = clock.monotonicMs() + aclOffMs;
			return this.#withShortValidity({ accessorId: "", permissions: allowAll });
		}

		logger.error("failed to resolve a token on a server; applying acl.down_policy", { error: errorMessage(error) });
		return this.#applyDownPolicy(key, this.#cache.peek(key));
	}

	/** Applies `down_policy`: extends the cached permissions, or falls back to the fixed ones. */
	#applyDownPolicy(key: string, cached: CachedPermissions | undefined): RemotePermissions {
		const { clock, config } = this.#options;
		const { downPolicy } = config;
		if (cached !== undefined && (downPolicy === "extend-cache" || downPolicy === "async-cache")) {
			const untilMs = Math.min(cached.expiresMs, clock.nowMs() + cached.ttlMs);
			return this.#store(key, { ...cached, fetchedAtMs: clock.monotonicMs(), untilMs });
		}

		this.#cache.delete(key);
		return this.#withShortValidity(this.#downPermissions);
	}

	/** Returns permissions that no server has confirmed, which callers may rely on only for `unconfirmedMs`. */
	#withShortValidity({
		accessorId,
		permissions,
		expiresMs = Number.POSITIVE_INFINITY,
	}: TokenPermissions & Partial<CachedPermissions>) {
		return { accessorId, permissions, untilMs: Math.min(expiresMs, this.#options.clock.nowMs() + unconfirmedMs) };
	}

	/**
	 * Recomputes cached permissions from the current replicas of policies and roles. Returns undefined if the token must
	 * be fetched again. While large policies are being compiled, it returns a promise, and the caller must try again once
	 * that resolves.
	 */
	#applyReplicas(cached: CachedPermissions): CachedPermissions | undefined | Promise<unknown> {
		const { replicatedGrants } = this.#options;
		if (replicatedGrants === undefined) return cached;
		const granted = replicatedGrants(cached.reply);
		if (granted === undefined) return undefined;

		const permissions = inSlices(this.#compiled.permissionsInSteps(granted), this.#options.clock);
		return permissions instanceof Promise ? permissions : { ...cached, permissions };
	}

	async #compile(reply: AclExpandedToken): Promise<CachedPermissions> {
		const { token, policies, roles } = reply;
		const { clock, config, replicatedGrants } = this.#options;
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
		// The server has just accepted the token. If it appears to have expired, this machine's clock is wrong, so the
		// result is cached only briefly.
		const isClockWrong = token.expiresMs !== undefined && token.expiresMs <= nowMs;
		const expiresMs = isClockWrong ? Number.POSITIVE_INFINITY : (token.expiresMs ?? Number.POSITIVE_INFINITY);
		const effectiveTtlMs = isClockWrong ? Math.min(ttlMs, unconfirmedMs) : ttlMs;

		return {
			accessorId: token.accessorId,
			fetchedAtMs: clock.monotonicMs(),
			permissions: await inSlices(
				this.#compiled.permissionsInSteps(replicatedGrants?.(reply) ?? granted),
				this.#options.clock,
			),
			reply,
			ttlMs: effectiveTtlMs,
			expiresMs,
			untilMs: Math.min(expiresMs, nowMs + effectiveTtlMs),
		};
	}

	#store(key: string, cached: CachedPermissions): CachedPermissions {
		this.#cache.set(key, cached);
		return cached;
	}
}

const noGrants: Granted = { policies: [], serviceIdentities: [], nodeIdentities: [], templatedPolicies: [] };

function tokenNotFound(): DiscoError {
	return new DiscoError("ACL_NOT_FOUND", "ACL not found");
}
