import type { Clock } from "../../lib/env/index.ts";
import type { Logger } from "../../lib/log/index.ts";
import { sha256 } from "../../lib/node/index.ts";
import type { AclConfig, RuntimeConfig } from "../config/index.ts";
import { type Endpoints, type GuardedEndpoints, openToAll } from "../endpoints/index.ts";
import { answerFilters } from "../http/index.ts";
import type { AgentTokens } from "../local/index.ts";
import {
	createServerRights,
	guardEndpoints,
	observeServerRights,
	requireEvent,
	type ServerRights,
	switchEndpoints,
} from "../security/authorization/index.ts";
import type { UseLog } from "../security/policy/index.ts";
import type { StateStore } from "../state/index.ts";
import { cacheHashes, primaryRights, withServerRecoveryToken } from "./credentials/index.ts";

/** Access control of a server. */
export interface Access {
	/** The rights of tokens; undefined while ACLs are off. */
	readonly rights: ServerRights | undefined;
	readonly endpoints: GuardedEndpoints;
	/** Fails with `PERMISSION_DENIED` or `ACL_NOT_FOUND` if the token may not fire this event. */
	requireEvent(token: string, name: string): Promise<void>;
}

/** Access control that can change while the server runs. */
export interface ChangingAccess extends Access {
	/** Checks all requests as another configuration says. */
	replace(own: Endpoints, config: RuntimeConfig): void;
}

interface AccessParts {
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
export function openAccess(own: Endpoints, config: RuntimeConfig, parts: AccessParts): ChangingAccess {
	let present = accessOf(own, config, parts);
	// A server that keeps nothing gets no identity, so its access control stays as it is.
	const switched = config.dataFolder === "" ? undefined : switchEndpoints(present.endpoints);
	return {
		get rights() {
			return present.rights;
		},
		endpoints: switched?.endpoints ?? present.endpoints,
		requireEvent: (token, name) => present.requireEvent(token, name),
		replace(changed, next) {
			present = accessOf(changed, next, parts);
			switched?.switchTo(present.endpoints);
		},
	};
}

function accessOf(own: Endpoints, config: RuntimeConfig, parts: AccessParts): Access {
	if (config.acl.enabled) return guardedAccess(own, config, parts);
	const { acl: _, ...others } = own;
	// While an open cluster becomes secure, join tokens need the management token, because one for a server gives control of the cluster.
	const { enrollment } = config.identity === undefined ? own : guardedAccess(own, config, parts).endpoints;
	return {
		rights: undefined,
		endpoints: openToAll({ ...others, ...(enrollment === undefined ? {} : { enrollment }) }),
		requireEvent: async () => undefined,
	};
}

function guardedAccess(
	own: Endpoints,
	config: RuntimeConfig,
	{ tokens, store, clock, uses, logger }: AccessParts,
): Access {
	const { acl, datacenter } = config;
	const tables = () => store.acl;
	const elsewhere =
		config.primaryDatacenter === datacenter || acl.tokenReplication || own.acl === undefined
			? undefined
			: primaryRights({ config, acl: own.acl, tables, clock, logger });
	const found = createServerRights({
		tables,
		hash: cacheHashes(sha256),
		datacenter,
		defaultPolicy: acl.defaultPolicy,
		clock,
		elsewhere,
	});
	const observed = observesUses(acl) ? observeServerRights(found, uses, acl.countsOnly) : found;
	const rights = withServerRecoveryToken(observed, tokens, config.nodeName);
	return {
		rights,
		endpoints: guardEndpoints(own, {
			rights,
			datacenter,
			state: store,
			filters: answerFilters,
			keyListPolicy: acl.keyListPolicy,
		}),
		requireEvent: async (token, name) => requireEvent(await rights.rightsOf(token), name),
	};
}
