import type { RuntimeConfig } from "../config/index.ts";
import type { AclEndpoints, Endpoints } from "../endpoints/index.ts";
import { enrollmentSettings, removedNodes } from "../enrollment/credentials/index.ts";
import { encodeUserEvent } from "../gossip/pool/index.ts";
import type { CommonClock } from "../leader/index.ts";
import { timeWrites } from "../metrics/index.ts";
import { createKeyringEndpoint } from "../rpc/index.ts";
import type { AclSettings } from "../security/authorization/index.ts";
import { aclSettings } from "./acl-settings.ts";
import { agentPool } from "./agent-actions.ts";
import { protectServices } from "./protect-services.ts";
import type { ServerCore, ServerDependencies } from "./server-dependencies.ts";
import { createServerEndpoints } from "./server-endpoints.ts";

/** The endpoints that serve requests from this server's state, without checking tokens. */
export interface LocalEndpoints {
	current(): Endpoints;
	/** Applies the ACL settings of a new configuration. Returns whether that enabled ACLs. */
	reconfigure(config: RuntimeConfig): boolean;
}

/**
 * Creates the endpoints for this server's own state. If the server starts without ACLs, `reconfigure` can add the ACL
 * endpoints later.
 */
export function openLocalEndpoints(
	deps: ServerDependencies,
	core: ServerCore,
	commonClock: CommonClock,
): LocalEndpoints {
	let settings = buildAclSettings(deps, core, deps.config);
	// `createEndpoints` passes this factory for the ACL endpoints to `exposeAclOpener` before it returns.
	let openAcl: (given: AclSettings) => AclEndpoints;
	let endpoints = createEndpoints(deps, core, commonClock, {
		...(settings === undefined ? {} : { acl: settings }),
		exposeAclOpener: (open) => {
			openAcl = open;
		},
	});

	return {
		current: () => endpoints,
		reconfigure(config) {
			const next = buildAclSettings(deps, core, config);
			if (next === undefined) return false;

			const enablesAcls = endpoints.acl === undefined;
			if (enablesAcls) endpoints = { ...endpoints, acl: openAcl(next) };
			// Update the original settings object in place, because the endpoints hold on to it.
			settings = Object.assign(settings ?? next, next);
			return enablesAcls;
		},
	};
}

function buildAclSettings(
	deps: ServerDependencies,
	{ datacenters }: ServerCore,
	config: RuntimeConfig,
): AclSettings | undefined {
	const settings = aclSettings(config, {
		logger: deps.logger.named("agent.server"),
		replicationToken: deps.tokens.forReplication,
		getAclEndpoints: (name) => datacenters.getEndpoints(name).acl,
	});
	return settings && { ...settings, uses: deps.uses };
}

function createEndpoints(
	deps: ServerDependencies,
	core: ServerCore,
	commonClock: CommonClock,
	acl: Pick<Parameters<typeof createServerEndpoints>[0], "acl" | "exposeAclOpener">,
): Endpoints {
	const { config, random, metrics, logger, opened } = deps;
	const { engine, cluster, datacenters } = core;

	const protection = protectServices(engine, {
		active: deps.active,
		metrics,
		clock: commonClock,
		logger: logger.named("agent.server"),
		event: () => endpoints.event,
	});
	opened.push(protection.close);
	const closing = new AbortController();
	opened.push(() => closing.abort());

	const endpoints: Endpoints = createServerEndpoints({
		...engine,
		closed: closing.signal,
		protection,
		compat: config.compat,
		quota: core.capacity.quota,
		clock: commonClock,
		activity: deps.activity,
		isClockCompared: commonClock.isCompared,
		random,
		logger: logger.named("agent.server"),
		datacenter: config.datacenter,
		domain: config.dns.domain,
		datacenters,
		...acl,
		enrollment: () => buildEnrollmentSettings(deps, core, () => endpoints),
		sessionTtlMinMs: config.cluster.sessionTtlMinMs,
		leaderAddress: () => cluster.leaderAddress(),
		peerAddresses: () => cluster.peerAddresses(),
		serverPool: cluster.serverPool,
		agents: agentPool({ node: config.nodeName, pool: deps.pool, onOwnActions: deps.onActions }),
		sendEvent: deps.sendEvent,
		sendEventElsewhere: (event, { datacenter, token }) =>
			datacenters.broadcastEvent(datacenter, { name: event.name, payload: encodeUserEvent(event).payload, token }),
		keyring: createKeyringEndpoint({
			datacenter: config.datacenter,
			nodeName: config.nodeName,
			pool: deps.pool,
			datacenters: () => datacenters.names(),
			removedNodes: () => removedNodes(engine.store),
			getOperatorEndpoints: (name) => datacenters.getEndpoints(name).operator,
		}),
		eventAudience: deps.eventAudience,
		timeWrite: timeWrites(metrics),
		exposeWaitingCount: (waiting) => metrics.gauge("rpc.queries_blocking", waiting),
	});
	return endpoints;
}

function buildEnrollmentSettings(
	deps: ServerDependencies,
	{ cluster, datacenters }: ServerCore,
	endpoints: () => Endpoints,
) {
	return enrollmentSettings(deps.active.current().config, {
		servers: () => cluster.peerAddresses(),
		members: () => deps.pool()?.members() ?? [],
		keyring: () => endpoints().operator?.keyring,
		pool: deps.pool,
		wanMembers: () => deps.pool()?.wan?.members() ?? [],
		replicationToken: deps.tokens.forReplication,
		getEnrollmentEndpoints: (name) => datacenters.getEndpoints(name).enrollment,
	});
}
