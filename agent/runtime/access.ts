import type { Clock } from "../../lib/env/index.ts";
import type { Logger } from "../../lib/log/index.ts";
import { sha256 } from "../../lib/node/index.ts";
import type { AclConfig, RuntimeConfig } from "../config/index.ts";
import { type Endpoints, type GuardedEndpoints, openToAll } from "../endpoints/index.ts";
import { responseFilters } from "../http/index.ts";
import type { AgentTokens } from "../local/index.ts";
import {
	createServerPermissions,
	guardEndpoints,
	observeServerPermissions,
	requireEvent,
	type ServerPermissions,
	switchEndpoints,
} from "../security/authorization/index.ts";
import type { UseLog } from "../security/policy/index.ts";
import type { StateStore } from "../state/index.ts";
import { cacheHashes, primaryPermissions, withServerRecoveryToken } from "./credentials/index.ts";

/** Access control of a server. */
export interface Access {
	/** The rights of tokens; undefined while ACLs are off. */
	readonly permissions: ServerPermissions | undefined;
	readonly endpoints: GuardedEndpoints;
	/** Fails with `PERMISSION_DENIED` or `ACL_NOT_FOUND` if the token may not fire this event. */
	requireEvent(token: string, name: string): Promise<void>;
}

/** Access control that can change while the server runs. */
export interface ChangingAccess extends Access {
	/** Checks all requests as another configuration says. */
	replace(own: Endpoints, config: RuntimeConfig): void;
}

interface AccessDependencies {
	readonly tokens: AgentTokens;
	readonly store: StateStore;
	readonly clock: Clock;
	/** Records what tokens do without a rule, if `observesUses`. */
	readonly uses: UseLog;
	readonly logger: Logger;
}

/** Returns whether it is recorded what tokens do without a rule. */
export function observesUses({ enabled, defaultPolicy, countsOnly = false }: AclConfig): boolean {
	return enabled && (defaultPolicy === "allow" || countsOnly);
}

/** Puts the guard around the server's own endpoints. */
export function openAccess(own: Endpoints, config: RuntimeConfig, deps: AccessDependencies): ChangingAccess {
	let present = accessOf(own, config, deps);
	// A server that keeps nothing gets no identity, so its access control stays as it is.
	const switched = config.dataDir === "" ? undefined : switchEndpoints(present.endpoints);
	return {
		get permissions() {
			return present.permissions;
		},
		endpoints: switched?.endpoints ?? present.endpoints,
		requireEvent: (token, name) => present.requireEvent(token, name),
		replace(changed, next) {
			present = accessOf(changed, next, deps);
			switched?.switchTo(present.endpoints);
		},
	};
}

function accessOf(own: Endpoints, config: RuntimeConfig, deps: AccessDependencies): Access {
	if (config.acl.enabled) return guardedAccess(own, config, deps);
	const { acl: _, ...others } = own;
	// While an open cluster becomes secure, join tokens need the management token, because one for a server gives control of the cluster.
	const { enrollment } = config.identity === undefined ? own : guardedAccess(own, config, deps).endpoints;
	return {
		permissions: undefined,
		endpoints: openToAll({ ...others, ...(enrollment === undefined ? {} : { enrollment }) }),
		requireEvent: async () => undefined,
	};
}

function guardedAccess(
	own: Endpoints,
	config: RuntimeConfig,
	{ tokens, store, clock, uses, logger }: AccessDependencies,
): Access {
	const { acl, datacenter } = config;
	const tables = () => store.acl;
	const elsewhere =
		config.primaryDatacenter === datacenter || acl.tokenReplication || own.acl === undefined
			? undefined
			: primaryPermissions({ config, acl: own.acl, tables, clock, logger });
	const found = createServerPermissions({
		tables,
		hash: cacheHashes(sha256),
		datacenter,
		defaultPolicy: acl.defaultPolicy,
		clock,
		elsewhere,
	});
	const observed = observesUses(acl) ? observeServerPermissions(found, uses, acl.countsOnly) : found;
	const permissions = withServerRecoveryToken(observed, tokens, config.nodeName);
	return {
		permissions,
		endpoints: guardEndpoints(own, {
			permissions,
			datacenter,
			state: store,
			filters: responseFilters,
			keyListPolicy: acl.keyListPolicy,
		}),
		requireEvent: async (token, name) => requireEvent(await permissions.permissionsOf(token), name),
	};
}
