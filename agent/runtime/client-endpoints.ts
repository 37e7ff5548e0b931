import type { Clock, Network, Random } from "../../lib/env/index.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { AclConfig, RuntimeConfig } from "../config/index.ts";
import { type EventAudience, eventEndpoints } from "../datacenter/index.ts";
import { type UserEvent, type WriteOptions, withAclSwitch } from "../endpoints/index.ts";
import { aliveServers, encodeUserEvent, type LanPool, serversInDatacenter } from "../gossip/pool/index.ts";
import type { AgentTokens } from "../local/index.ts";
import { createForwardingEndpoints, type ForwardingEndpoints } from "../rpc/index.ts";
import { guardEvents, permissionsOrAnonymous } from "../security/authorization/index.ts";
import { allowAll, createPermissionsObserver, type PermissionsSource, type UseLog } from "../security/policy/index.ts";
import { createClientPermissions, withRecoveryToken } from "../security/tokens/index.ts";
import { observesUses } from "./access.ts";

/** The options for reading a token. Any server may reply, even while the datacenter has no leader. */
const tokenReadOptions = { datacenter: "", consistency: "stale", minIndex: 0, maxWaitMs: 0 } as const;

/** A client agent's connection to the servers. */
export interface ClientConnection {
	readonly endpoints: ForwardingEndpoints;
	/** Resolves tokens to their permissions for the agent's own endpoints; undefined while ACLs are disabled. */
	readonly permissions: PermissionsSource | undefined;
	/** Applies the ACL settings of a new configuration to later requests. */
	replaceAccess(config: RuntimeConfig): void;
}

/**
 * Returns the endpoints of a client agent, which forward requests to a server found through gossip. Without a server,
 * every request fails with `NO_LEADER`.
 */
export function clientEndpoints(deps: {
	readonly config: RuntimeConfig;
	readonly tokens: AgentTokens;
	/** Returns the gossip pool, or undefined while it is not open. */
	readonly pool: () => LanPool | undefined;
	readonly clock: Clock;
	readonly random: Random;
	readonly network: Network;
	readonly logger: Logger;
	readonly sendEvent: (event: UserEvent) => void;
	readonly eventAudience: EventAudience;
	/**
	 * Collects the permissions that tokens use at this agent without a matching rule. It is filled only if `observesUses`
	 * returns true.
	 */
	readonly uses: UseLog;
}): ClientConnection {
	const { config, pool, clock, random, network, logger } = deps;
	const members = () => pool()?.members() ?? [];

	const sendToOtherDatacenter = async (event: UserEvent, { datacenter, token }: WriteOptions) => {
		const { payload } = encodeUserEvent(event);
		await endpoints.broadcastEvent?.(datacenter, { name: event.name, payload, token });
	};

	const createPermissions = (settings: AclConfig) => {
		if (!settings.enabled) return undefined;

		const source = createClientPermissions({
			config: settings,
			datacenter: config.datacenter,
			readToken: async (token) => (await acl?.expandedToken(undefined, { ...tokenReadOptions, token }))?.value,
			clock,
			logger: logger.named("agent.acl"),
		});
		return withRecoveryToken(withUseRecording(source, settings, deps.uses), deps.tokens, config.nodeName);
	};

	let permissions = createPermissions(config.acl);

	const { acl, ...endpoints } = createForwardingEndpoints({
		network,
		clock,
		random,
		logger: logger.named("agent.rpc"),
		datacenter: config.datacenter,
		ownEndpoints: undefined,
		isLeader: () => false,
		leaderAddress: () => "",
		servers: () => aliveServers(serversInDatacenter(members(), config.datacenter), config.nodeName),
		memberCount: () => members().length,
		event: guardEvents(
			eventEndpoints({
				clock,
				random,
				audience: deps.eventAudience,
				send: deps.sendEvent,
				datacenter: config.datacenter,
				sendElsewhere: sendToOtherDatacenter,
			}),
			{
				datacenter: config.datacenter,
				permissions: { getPermissions: (secret) => permissions?.getPermissions(secret) ?? unrestricted },
			},
		),
		holdTimeoutMs: config.cluster.rpcHoldMs,
	});

	return {
		// While ACLs are disabled, this agent rejects ACL requests itself, as Consul does.
		endpoints: withAclSwitch({ ...endpoints, ...(acl === undefined ? {} : { acl }) }, () => permissions === undefined),
		get permissions() {
			return permissions;
		},
		replaceAccess(next) {
			permissions = createPermissions(next.acl);
		},
	};
}

/** The permissions of every request while ACLs are disabled. */
const unrestricted = { accessorId: "", permissions: allowAll };

/**
 * Wraps a source of permissions so that it records the permissions that are used without a matching rule, if the
 * configuration calls for that.
 */
function withUseRecording(source: PermissionsSource, acl: AclConfig, uses: UseLog): PermissionsSource {
	if (!observesUses(acl)) return source;

	const { countsOnly = false } = acl;
	const observe = createPermissionsObserver(uses, countsOnly);
	return {
		getPermissions(secret) {
			// While denials are only counted, an unknown token must not fail the request, so it is treated as anonymous.
			const found = countsOnly ? permissionsOrAnonymous(source, secret) : source.getPermissions(secret);
			return found instanceof Promise ? found.then(observe) : observe(found);
		},
	};
}
