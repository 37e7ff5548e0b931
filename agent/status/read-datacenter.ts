import { inSlices } from "../../lib/async/in-slices.ts";
import { forEachInSteps, type Steps } from "../../lib/async/steps.ts";
import type { Clock } from "../../lib/env/index.ts";
import { DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import { isMaintenanceCheck, memberStatus, type ProblemCode } from "../../protocol/api/index.ts";
import {
	type DeploymentProgress,
	deploymentKeysMax,
	deploymentPrefix,
	parseDeploymentKey,
	parseProgress,
} from "../../protocol/catalog/deployments.ts";
import { buildServerFacts } from "../../status/agent-facts.ts";
import type { CheckFact, Facts, MemberFact } from "../../status/facts.ts";
import { problemsPerCodeMax } from "../../status/finding.ts";
import type { AutopilotHealth, Endpoints, ReadOptions, Result } from "../endpoints/index.ts";
import type { CheckRecord, KvRecord } from "../state/index.ts";
import { parseIncidents } from "./incident-keys.ts";

/** The timeout for requesting the leader's address. */
const leaderMsMax = 2_000;
/** The timeout for each of the other requests. */
const responseMsMax = 5_000;

interface ReadDatacenterOptions {
	readonly endpoints: Endpoints;
	readonly token: string;
	/** Empty for the agent's own datacenter. */
	readonly datacenter: string;
	/**
	 * All gossip members of the agent's own datacenter, unfiltered, so that a server hidden from the token does not look
	 * failed.
	 */
	readonly members: readonly MemberFact[];
	/** Lists the keys of the open incidents. Undefined if no balancer can report to this agent. */
	readonly readIncidents: ((options: ReadOptions) => Promise<Result<readonly KvRecord[]>>) | undefined;
	readonly clock: Clock;
}

/**
 * Queries the servers for the facts from which a datacenter's status is computed. A failed request is recorded as a
 * fact too (`unanswered`). Throws only if the datacenter is a remote one and does not respond.
 */
export async function readDatacenter(request: ReadDatacenterOptions) {
	const { endpoints, token, datacenter, clock } = request;
	const { operator, internal, health } = endpoints;

	const leaderResult = await settleWithin(endpoints.status.leader(datacenter || undefined), leaderMsMax, clock);
	if (leaderResult instanceof Error && datacenter !== "") throw leaderResult;
	const leader = leaderResult instanceof Error ? "" : leaderResult;

	const cancellation = new AbortController();
	const consistency = leader === "" ? "stale" : "default";
	const options: ReadOptions = {
		datacenter,
		token,
		consistency,
		minIndex: 0,
		maxWaitMs: 0,
		signal: cancellation.signal,
	};

	// A request is skipped, with the result `noLeader`, if no server that could handle it is available.
	const noLeader = new DiscoError("NO_LEADER", "the cluster has no leader");
	const readIf = <Value>(isAvailable: boolean, send: () => Promise<Value> | undefined) => {
		const response = isAvailable ? send() : undefined;
		return response === undefined ? noLeader : settleWithin(response, responseMsMax, clock);
	};

	const hasServer = !(leaderResult instanceof Error);
	const hasLeader = leader !== "";
	const [configuration, autopilot, summaries, critical, warning, tools, deployKeys, incidentKeys, secretKeys] =
		await Promise.all([
			readIf(hasServer, () => operator?.raftConfiguration(options)),
			readIf(hasLeader, () => operator?.autopilotHealth(options)),
			readIf(hasServer, () => internal?.serviceSummaries(options)),
			readIf(hasServer, () => health.state("critical", options)),
			readIf(hasServer, () => health.state("warning", options)),
			readIf(hasLeader, () => endpoints.tools?.list(options)),
			readIf(hasServer, () => endpoints.kv.list(deploymentPrefix, options)),
			readIf(hasServer, () => request.readIncidents?.(options)),
			readIf(hasServer, () => endpoints.kv.unreadable?.(options)),
		]).finally(() => cancellation.abort());

	const unanswered: Facts["unanswered"][number][] = [];
	const recordFailure = <Value>(response: Result<Value> | Error, code: ProblemCode, subject: string) => {
		if (!(response instanceof Error)) return response;
		unanswered.push({ code, subject, error: response.message });
		return undefined;
	};

	const services = recordFailure(summaries, "services-unknown", "the list of services");
	const criticalChecks = recordFailure(critical, "services-unknown", "the critical checks");
	const warningChecks = recordFailure(warning, "services-unknown", "the checks with warnings");

	// Consul servers do not track tools, which is not an error.
	const isUnsupported = errorCode(tools) === "CONSUMERS_UNKNOWN";
	const announcedTools = isUnsupported
		? undefined
		: recordFailure(tools, "routes-unknown", "the tools and their routes");

	// A client agent's token may lack permission to read the incidents. That is not reported as a failure, because the
	// leader maintains them regardless.
	const isDenied = ["PERMISSION_DENIED", "ACL_NOT_FOUND"].some((code) => code === errorCode(incidentKeys));
	const hasBalancer = announcedTools?.value.some(({ Routes }) => Routes !== undefined) === true;
	const needsIncidents = hasBalancer && !isDenied && request.readIncidents !== undefined;
	const incidents = needsIncidents
		? recordFailure(incidentKeys, "routes-unknown", "the incidents of routes")
		: incidentKeys;

	const autopilotServers = autopilot instanceof Error ? [] : autopilot.servers;
	const members = datacenter === "" ? request.members : autopilotServers.map(toMemberFact);

	return {
		leader,
		members,
		servers: configuration instanceof Error ? [] : toServerFacts(configuration, autopilotServers, members),
		serversError: configuration instanceof Error ? configuration.message : undefined,
		lostServers: autopilot instanceof Error ? { error: autopilot.message } : toLostServerFacts(autopilot),
		summaries: services?.value,
		unhealthy: await inSlices(limitChecksPerKind([criticalChecks?.value ?? [], warningChecks?.value ?? []]), clock),
		tools: announcedTools?.value ?? [],
		// Ignore an error here: most tokens that can read the status cannot read keys, and that must not turn the status
		// into "unknown".
		...parseDeployments(deployKeys instanceof Error ? [] : deployKeys.value),
		incidents: parseIncidents(incidents === undefined || incidents instanceof Error ? [] : incidents.value),
		// Consul and older servers fail this request, and have no secrets. Any other failure also hits the requests above.
		unreadableSecrets: secretKeys instanceof Error ? [] : secretKeys.value,
		knowsAllTools: announcedTools !== undefined && announcedTools.filteredByAcls !== true,
		isFiltered: [services, criticalChecks, warningChecks, announcedTools].some(
			(response) => response?.filteredByAcls === true,
		),
		unanswered,
		unchecked: isUnsupported ? ["routes"] : [],
	} satisfies Partial<Facts> & { readonly incidents: unknown };
}

type RaftConfigurationResult = Awaited<ReturnType<NonNullable<Endpoints["operator"]>["raftConfiguration"]>>;

/** Combines the servers of the Raft configuration with their autopilot health and their gossip status. */
function toServerFacts(
	configuration: RaftConfigurationResult,
	autopilotServers: AutopilotHealth["servers"],
	members: readonly MemberFact[],
) {
	const raftServers = configuration.servers.map(({ id, node, address, voter }) => ({
		ID: id,
		Node: node,
		Address: address,
		Voter: voter,
	}));
	const serverHealth = autopilotServers.map(({ id, healthy, leader, lastIndex }) => ({
		ID: id,
		Healthy: healthy,
		Leader: leader,
		LastIndex: lastIndex,
	}));
	return buildServerFacts(raftServers, serverHealth, members);
}

/** Returns the progress of the deployments by project. A deployment is running if a session holds its lock. */
function parseDeployments(records: readonly KvRecord[]) {
	const running = new Map<string, DeploymentProgress>();
	const idle = new Map<string, DeploymentProgress>();
	for (const { key, value, session } of records.slice(0, deploymentKeysMax)) {
		const project = parseDeploymentKey(key, "lock");
		if (project === undefined) continue;

		const progress = parseProgress(Buffer.from(value).toString());
		if (progress !== undefined) (session ? running : idle).set(project, progress);
	}
	return { deployments: idle, runningDeployments: running };
}

/** Resolves with the result, or with the error if the request fails or times out. */
function settleWithin<Value>(response: Promise<Value>, limitMs: number, clock: Clock): Promise<Value | Error> {
	return new Promise((resolve) => {
		const timer = clock.after(limitMs, () =>
			resolve(new DiscoError("CALL_TIMEOUT", `no response within ${limitMs / 1_000} s`)),
		);
		response
			.then(resolve, (error: unknown) => resolve(error instanceof Error ? error : new Error(errorMessage(error))))
			.finally(() => timer.cancel());
	});
}

/**
 * Builds a gossip member from a server's autopilot entry. In a remote datacenter, the servers are the only known
 * members.
 */
function toMemberFact({ id, node, address, serfStatus }: AutopilotHealth["servers"][number]): MemberFact {
	const status = Object.entries(memberStatus).find(([name]) => name === serfStatus)?.[1] ?? 0;
	return { Name: node, Addr: address, Port: 0, Tags: { role: "consul", id }, Status: status };
}

function toLostServerFacts({ lostServers = [] }: AutopilotHealth): Facts["lostServers"] {
	return lostServers.map(({ id, name, address, removedMs, failedMs = removedMs, services, instanceCount }) => ({
		ID: id,
		Name: name,
		Address: address,
		Failed: new Date(failedMs).toISOString(),
		Removed: new Date(removedMs).toISOString(),
		Services: services,
		Instances: instanceCount,
	}));
}

/**
 * Returns at most `problemsPerCodeMax` checks of each kind from each list, so that many checks of one kind cannot crowd
 * out the others. The service summaries still count all checks.
 */
function* limitChecksPerKind(lists: readonly (readonly CheckRecord[])[]): Steps<readonly CheckFact[]> {
	const facts: CheckFact[] = [];
	for (const checks of lists) {
		const counts = { agent: 0, maintenance: 0, node: 0, service: 0 };
		yield* forEachInSteps(checks, ({ node, checkId, name, status, notes, output, serviceId, serviceName }) => {
			let kind: keyof typeof counts = serviceId === "" ? "node" : "service";
			if (checkId === "serfHealth") kind = "agent";
			else if (isMaintenanceCheck(checkId)) kind = "maintenance";
			if (++counts[kind] > problemsPerCodeMax) return;

			facts.push({
				Node: node,
				CheckID: checkId,
				Name: name,
				Status: status,
				Notes: notes,
				Output: output,
				ServiceID: serviceId,
				ServiceName: serviceName,
			});
		});
	}

	return facts;
}
