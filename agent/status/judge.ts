import { isDeepStrictEqual } from "node:util";
import type { Clock } from "../../lib/env/index.ts";
import { ownAddresses } from "../../lib/net/machine-addresses.ts";
import { memberStatus, type Tool } from "../../protocol/api/index.ts";
import { groupDomains, reportedDomains } from "../../protocol/routes/domain-states.ts";
import { incidentPrefix } from "../../protocol/routes/incidents.ts";
import { findBalancers, mergeRoutes, withCrashLoops } from "../../protocol/routes/index.ts";
import { extractSelfFacts, isOnEtcd, type SelfBody } from "../../status/agent-facts.ts";
import type { Facts, MemberFact } from "../../status/facts.ts";
import { trackFirstSeen } from "../../status/first-seen.ts";
import { withIncidents } from "../../status/incidents/open-incidents.ts";
import { routesAfterLoss } from "../../status/lost-machines.ts";
import { inspectDisk } from "../../status/machine/disk.ts";
import { inspectPid } from "../../status/machine/process.ts";
import { withoutArrivalReports } from "../../status/planned/arrivals.ts";
import { withRunningDeployments } from "../../status/planned/deployments.ts";
import { buildStatus } from "../../status/status.ts";
import type { RuntimeConfig } from "../config/index.ts";
import type { ToolLog } from "../datacenter/index.ts";
import type { Leadership, ReadOptions } from "../endpoints/index.ts";
import type { ComputeStatus } from "../http/index.ts";
import type { LocalAgent } from "../local/index.ts";
import { withReadableRoutes } from "../security/authorization/index.ts";
import { type Authorizer, allowAll } from "../security/policy/index.ts";
import type { OwnKeysReader } from "./incident-keys.ts";
import { createCertificateReader } from "./read-certificates.ts";
import { readDatacenter } from "./read-datacenter.ts";

interface JudgeDependencies {
	readonly config: Pick<RuntimeConfig, "nodeName" | "datacenter" | "server">;
	readonly self: () => SelfBody;
	readonly local: LocalAgent;
	/** Undefined with `-compat`, where tools do not announce themselves. */
	readonly toolLog: ToolLog | undefined;
	readonly certificates: Parameters<typeof createCertificateReader>[0]["own"];
	/** Present only on servers with a replicated log. */
	readonly leadership: Leadership | undefined;
	readonly readKeys: OwnKeysReader;
	readonly notifyFailures: () => readonly string[];
	readonly clock: Clock;
}

/**
 * The balancers report to a new agent or leader within this time. Until then, a missing balancer is not assumed to be
 * gone.
 */
const reportMsMax = 30_000;

/**
 * The placeholder for the agent's facts when the token may not read them, or when the status is for another datacenter.
 */
const hiddenAgent = {
	...extractSelfFacts({
		Config: { Datacenter: "", NodeName: "", NodeID: "", Version: "", Revision: "", Server: false },
		Member: { Addr: "" },
	}),
	machineAddresses: [],
	disk: undefined,
	process: undefined,
	certificates: [],
	unchecked: [],
};

/**
 * Returns a function that computes the cluster's status with its list of problems. It uses only the facts that this
 * agent knows and that the caller's token may see.
 */
export function createJudge(deps: JudgeDependencies): ComputeStatus {
	const { config, local, toolLog, clock } = deps;
	const node = config.nodeName;
	const readCertificates = createCertificateReader({ node, isServer: config.server, own: deps.certificates, clock });
	const withFirstSeen = trackFirstSeen(clock);

	let startedMs = clock.monotonicMs();
	// A new leader does not know about any tools until the agents have reported again, so treat an election like a
	// restart.
	deps.leadership?.observe((isLeader) => {
		if (isLeader) startedMs = clock.monotonicMs();
	});

	// Cache the merged routes, because the leader computes the status every few seconds, and idle balancers keep the same
	// report objects.
	let merged: { readonly balancers: readonly Tool[]; readonly routes: ReturnType<typeof mergeRoutes> } | undefined;
	function mergeRoutesCached(balancers: readonly Tool[]) {
		const cachedRoutes = isDeepStrictEqual(balancers, merged?.balancers) ? merged?.routes : undefined;
		merged = { balancers, routes: cachedRoutes ?? mergeRoutes(balancers) };
		return merged.routes;
	}

	async function readAgent(members: readonly MemberFact[]) {
		const facts = extractSelfFacts(deps.self());
		const dir = facts.dataDir;
		const [disk, processFacts, certificates] = await Promise.all([
			dir === "" ? undefined : inspectDisk(dir),
			dir === "" ? undefined : inspectPid(process.pid),
			readCertificates(members),
		]);

		const machineAddresses = [facts.advertiseAddress, ...(processFacts === undefined ? [] : ownAddresses())];
		return { ...facts, ...certificates, machineAddresses, disk, process: processFacts };
	}

	/**
	 * Combines this agent's tools with those that the leader lists. For its own node, the agent's list takes precedence,
	 * because it is current and available even without a leader. `hidesRoutes` is set if the token may not see a route.
	 */
	function collectTools(leaderTools: readonly Tool[], permissions: Authorizer, isAgentShown: boolean) {
		const localTools = isAgentShown ? (toolLog?.tools() ?? []) : [];
		const visibleTools = localTools.map((tool) =>
			withReadableRoutes(tool, (resource, name) => mayRead(permissions, resource, name)),
		);
		const hidesRoutes = visibleTools.some((tool, index) => tool !== localTools[index]);

		const otherTools = leaderTools.filter(({ Node }) => !isAgentShown || Node !== node);
		const tools: readonly Tool[] = [...visibleTools, ...otherTools];
		return { tools, hidesRoutes };
	}

	return async ({
		endpoints,
		token,
		permissions,
		mayReadAgent,
		datacenter: requested,
		clockAheadMs,
		withRoutes = false,
	}) => {
		const datacenter = requested || config.datacenter;
		const isRemote = datacenter !== config.datacenter;
		const isAgentShown = mayReadAgent && !isRemote;

		const pool = isRemote ? [] : listGossipMembers(local);
		const members = pool.filter(({ Name }) => mayRead(permissions, "node", Name));

		// Read incidents without the caller's token: most tokens that may read routes may not read keys, and an incident
		// only amends a route that the token can already see.
		const readIncidents = (options: ReadOptions) =>
			isRemote ? endpoints.kv.list(incidentPrefix, options) : deps.readKeys(incidentPrefix, options.signal);
		const [agent, { incidents, ...datacenterFacts }] = await Promise.all([
			isAgentShown ? readAgent(members) : hiddenAgent,
			readDatacenter({
				endpoints,
				token,
				datacenter: isRemote ? datacenter : "",
				members: pool,
				readIncidents: toolLog && readIncidents,
				clock,
			}),
		]);

		const { tools, hidesRoutes } = collectTools(datacenterFacts.tools, permissions, isAgentShown);
		const balancers = findBalancers(tools);

		const startedAgoMs = isRemote || toolLog === undefined ? Number.POSITIVE_INFINITY : clock.monotonicMs() - startedMs;
		// A node's balancer may only be missing temporarily: it has not reported yet, its agent has failed, or it has gone
		// silent.
		const isBalancerExpected = (name: string) =>
			startedAgoMs < reportMsMax || hasAgentFailed(name, pool) || hasSilentBalancer(name, tools);

		const reports = withoutArrivalReports({ members, balancers, unhealthy: datacenterFacts.unhealthy }, clock.nowMs());
		const reportedRoutes = withCrashLoops(mergeRoutesCached(reports), tools);

		const facts = withRunningDeployments({
			...agent,
			...datacenterFacts,
			...(isRemote ? {} : { members }),
			datacenter,
			isRemote,
			startedAgoMs,
			clocks: clockAheadMs === undefined || !isAgentShown ? [] : [{ name: node, aheadMs: clockAheadMs }],
			isOnEtcd: isOnEtcd(pool),
			services: isAgentShown ? listLocalServices(local, permissions) : [],
			tools,
			balancers,
			routes: withIncidents(reportedRoutes, incidents, { balancers, isBalancerExpected, nowMs: clock.nowMs() }),
			notifyFailures: isAgentShown ? deps.notifyFailures() : [],
			knowsAllTools:
				toolLog !== undefined && datacenterFacts.knowsAllTools && !hidesRoutes && (mayReadAgent || isRemote),
			isFiltered: datacenterFacts.isFiltered || hidesRoutes || members.length < pool.length || !mayReadAgent,
			unchecked: [...agent.unchecked, ...datacenterFacts.unchecked],
		});

		const domains = withRoutes ? groupDomains(reportedDomains(balancers).values()) : [];
		const status = buildStatus(facts, clock.nowMs());
		const isComplete = !facts.isFiltered && facts.leader !== "" && facts.unanswered.length === 0;
		return {
			...status,
			Problems: isRemote ? status.Problems : withFirstSeen(status.Problems, isComplete),
			...(domains.length > 0 && { Domains: domains }),
			...(withRoutes && {
				Routes: routesAfterLoss(facts),
				Balancers: balancers.map(({ Host, RoutesLeftOut = 0, Node, StartedAt }) => ({
					Host,
					RoutesLeftOut,
					Node,
					StartedAt,
				})),
			}),
		};
	};
}

function listGossipMembers(local: LocalAgent) {
	return local.members().map(({ name, address, port, tags, status }) => ({
		Name: name,
		Addr: address,
		Port: port,
		Tags: tags,
		Status: memberStatus[status],
	}));
}

function hasAgentFailed(node: string, members: readonly MemberFact[]): boolean {
	return members.some(({ Name, Status }) => Name === node && Status === memberStatus.failed);
}

function hasSilentBalancer(node: string, tools: readonly Tool[]): boolean {
	return tools.some(
		({ Node, Problems = [] }) => Node === node && Problems.some(({ Code }) => Code === "balancer-silent"),
	);
}

function mayRead(permissions: Authorizer, resource: "node" | "service", name: string): boolean {
	return permissions === allowAll || permissions.allows({ resource, access: "read" }, name);
}

function listLocalServices(local: LocalAgent, permissions: Authorizer): Facts["services"] {
	return [...local.services()]
		.filter(([, { content }]) => mayRead(permissions, "service", content.service))
		.map(([id, { content }]) => ({
			ID: id,
			Service: content.service,
			Address: content.address,
			Port: content.port,
			Meta: content.meta ?? {},
		}));
}
