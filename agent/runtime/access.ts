import type { Clock } from "../../lib/env/index.ts";
import type { Logger } from "../../lib/log/index.ts";
import { sha256 } from "../../lib/node/index.ts";
import type { AclConfig, RuntimeConfig } from "../config/index.ts";
import { type Endpoints, type GuardedEndpoints, openToAll } from "../endpoints/index.ts";
import { responseFilters } from "../http/index.ts";
import type { AgentTokens } from "../local/index.ts";
import type { LogState } from "../raft/index.ts";
import {
	createServerPermissions,
	guardEndpoints,
	observeServerPermissions,
	requireEvent,
	type ServerPermissions,
	switchEndpoints,
} from "../security/authorization/index.ts";
import type { UseLog } from "../security/policy/index.ts";
import { cacheHashes, primaryPermissions, withServerRecoveryToken } from "../security/tokens/index.ts";
import type { StateStore } from "../state/index.ts";

/** A server's access control. */
export interface Access {
	/** Resolves tokens to their permissions; undefined while ACLs are disabled. */
	readonly permissions: ServerPermissions | undefined;
	readonly endpoints: GuardedEndpoints;
	/** Fails with `PERMISSION_DENIED` or `ACL_NOT_FOUND` if the token may not fire this event. */
	requireEvent(token: string, name: string): Promise<void>;
}

/** Access control that can be reconfigured while the server is running. */
export interface ReplaceableAccess extends Access {
	/** Switches to these endpoints and this configuration for all later requests. */
	replace(unguarded: Endpoints, config: RuntimeConfig): void;
}

interface AccessDependencies {
	readonly tokens: AgentTokens;
	readonly store: StateStore;
	readonly logState: () => LogState;
	readonly clock: Clock;
	/**
	 * Collects the permissions that tokens use without a matching rule. It is filled only if `observesUses` returns true.
	 */
	readonly uses: UseLog;
	readonly logger: Logger;
}

/**
 * Returns whether the agent records the permissions that tokens use without a matching rule. It does so while such
 * requests still succeed, either because the default policy allows them or because denials are only counted
 * (`countsOnly`).
 */
export function observesUses({ enabled, defaultPolicy, countsOnly = false }: AclConfig): boolean {
	return enabled && (defaultPolicy === "allow" || countsOnly);
}

/** Wraps the server's own endpoints in the ACL guard. */
export function openAccess(unguarded: Endpoints, config: RuntimeConfig, deps: AccessDependencies): ReplaceableAccess {
	let current = createAccess(unguarded, config, deps);
	// Access control changes at runtime only when a server is given a cluster identity. That requires a data directory,
	// so without one the endpoints need not be switchable.
	const switchable = config.dataDir === "" ? undefined : switchEndpoints(current.endpoints);

	return {
		get permissions() {
			return current.permissions;
		},
		endpoints: switchable?.endpoints ?? current.endpoints,
		requireEvent: (token, name) => current.requireEvent(token, name),
		replace(nextEndpoints, next) {
			current = createAccess(nextEndpoints, next, deps);
			switchable?.switchTo(current.endpoints);
		},
	};
}

function createAccess(unguarded: Endpoints, config: RuntimeConfig, deps: AccessDependencies): Access {
	if (config.acl.enabled) return guardedAccess(unguarded, config, deps);

	const { acl: _, ...withoutAcl } = unguarded;

	// ACLs are disabled, so the endpoints are open to all. The exception is enrollment while an open cluster is being
	// secured (the server then has an identity): it already requires the management token, because a join token for a
	// server gives control over the cluster.
	const { enrollment } = config.identity === undefined ? unguarded : guardedAccess(unguarded, config, deps).endpoints;

	return {
		permissions: undefined,
		endpoints: openToAll({ ...withoutAcl, ...(enrollment === undefined ? {} : { enrollment }) }),
		requireEvent: async () => undefined,
	};
}

function guardedAccess(
	unguarded: Endpoints,
	config: RuntimeConfig,
	{ tokens, store, logState, clock, uses, logger }: AccessDependencies,
): Access {
	const { acl, datacenter } = config;
	const tables = () => store.acl;

	// Without token replication, a server in a secondary datacenter must look up unknown tokens in the primary.
	const hasAllTokens = config.primaryDatacenter === datacenter || acl.tokenReplication;
	const fromPrimary =
		hasAllTokens || unguarded.acl === undefined
			? undefined
			: primaryPermissions({ config, acl: unguarded.acl, tables, clock, logger });

	const resolver = createServerPermissions({
		tables,
		hash: cacheHashes(sha256),
		datacenter,
		defaultPolicy: acl.defaultPolicy,
		clock,
		findRemote: fromPrimary,
		mayLackTokens: () => {
			const { knownLeader, isOutdated = false } = logState();
			return !config.compat && (!knownLeader || isOutdated);
		},
	});

	const observed = observesUses(acl) ? observeServerPermissions(resolver, uses, acl.countsOnly) : resolver;
	const permissions = withServerRecoveryToken(observed, tokens, config.nodeName);

	return {
		permissions,
		endpoints: guardEndpoints(unguarded, {
			permissions,
			datacenter,
			state: store,
			filters: responseFilters,
			keyListPolicy: acl.keyListPolicy,
			compat: config.compat,
		}),
		requireEvent: async (token, name) => requireEvent(await permissions.getPermissions(token), name),
	};
}
