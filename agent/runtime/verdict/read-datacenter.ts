import { isMaintenanceCheck, type ProblemCode } from "../../../lib/api/index.ts";
import { buildServerFacts } from "../../../lib/api/verdict/agent-facts.ts";
import type { CheckFact, Facts, MemberFact } from "../../../lib/api/verdict/facts.ts";
import { problemsPerCodeMax } from "../../../lib/api/verdict/finding.ts";
import { inSlices } from "../../../lib/async/in-slices.ts";
import { forEachInSteps, type Steps } from "../../../lib/async/steps.ts";
import {
	type DeploymentProgress,
	deploymentKeysMax,
	deploymentPrefix,
	parseDeploymentKey,
	parseProgress,
} from "../../../lib/catalog/deployments.ts";
import type { Clock } from "../../../lib/env/index.ts";
import { DiscoError, errorCode, errorMessage } from "../../../lib/errors.ts";
import type { AutopilotHealth, Endpoints, ReadOptions, Result } from "../../endpoints/index.ts";
import { memberStatusNumbers } from "../../http/index.ts";
import type { CheckRecord, KvRecord } from "../../state/index.ts";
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
	const { operator, internal, consumers, health } = endpoints;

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
	const noLeader = new DiscoError("NO_LEADER", "the cluster has no leader");
	const read = <Value>(response: Promise<Value> | undefined) =>
		response === undefined ? noLeader : settleWithin(response, responseMsMax, clock);

	// These are the options for requests that any server can handle, and for those that need the leader. Each is
	// undefined if no such server is available. The request is then skipped instead of waiting for one, and its result is
	// `noLeader`.
	const anyServer = leaderResult instanceof Error ? undefined : options;
	const leaderOnly = leader === "" ? undefined : options;
	const [configuration, autopilot, summaries, critical, warning, tools, deployKeys, incidentKeys] = await Promise.all([
		read(anyServer && operator?.raftConfiguration(anyServer)),
		read(leaderOnly && operator?.autopilotHealth(leaderOnly)),
		read(anyServer && internal?.serviceSummaries(anyServer)),
		read(anyServer && health.state("critical", anyServer)),
		read(anyServer && health.state("warning", anyServer)),
		read(leaderOnly && consumers?.tools(leaderOnly)),
		read(anyServer && endpoints.kv.list(deploymentPrefix, anyServer)),
		read(anyServer && request.readIncidents?.(anyServer)),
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
		servers:
			configuration instanceof Error
				? []
				: buildServerFacts(
						configuration.servers.map(({ id, node, address, voter }) => ({
							ID: id,
							Node: node,
							Address: address,
							Voter: voter,
						})),
						autopilotServers.map(({ id, healthy, leader: leads, lastIndex }) => ({
							ID: id,
							Healthy: healthy,
							Leader: leads,
							LastIndex: lastIndex,
						})),
						members,
					),
		serversError: configuration instanceof Error ? configuration.message : undefined,
		lostServers: autopilot instanceof Error ? { error: autopilot.message } : toLostServerFacts(autopilot),
		summaries: services?.value,
		unhealthy: await inSlices(limitChecksPerKind([criticalChecks?.value ?? [], warningChecks?.value ?? []]), clock),
		tools: announcedTools?.value ?? [],
		// Ignore an error here: most tokens that can read the status cannot read keys, and that must not turn the status
		// into "unknown".
		deployments: idleDeployments(deployKeys instanceof Error ? [] : deployKeys.value),
		incidents: parseIncidents(incidents === undefined || incidents instanceof Error ? [] : incidents.value),
		knowsAllTools: announcedTools !== undefined && announcedTools.filteredByAcls !== true,
		isFiltered: [services, criticalChecks, warningChecks, announcedTools].some(
			(response) => response?.filteredByAcls === true,
		),
		unanswered,
		unchecked: isUnsupported ? ["routes"] : [],
	} satisfies Partial<Facts> & { readonly incidents: unknown };
}

/** Returns the progress of the deployments whose lock is not held by a session, by project. */
function idleDeployments(records: readonly KvRecord[]): ReadonlyMap<string, DeploymentProgress> {
	const idle = new Map<string, DeploymentProgress>();
	for (const { key, value, session } of records.slice(0, deploymentKeysMax)) {
		const project = parseDeploymentKey(key, "lock");
		if (project === undefined || session) continue;

		const progress = parseProgress(Buffer.from(value).toString());
		if (progress !== undefined) idle.set(project, progress);
	}
	return idle;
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
	const status = Object.entries(memberStatusNumbers).find(([name]) => name === serfStatus)?.[1] ?? 0;
	return { Name: node, Addr: address, Port: 0, Tags: { role: "consul", id }, Status: status };
}

function toLostServerFacts({ lostServers = [] }: AutopilotHealth): Facts["lostServers"] {
	return lostServers.map(({ id, name, address, removedMs, services, instanceCount }) => ({
		ID: id,
		Name: name,
		Address: address,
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
