import type { ClusterStatus, ProblemCode, StatusOverview } from "../../protocol/api/problems.ts";
import type { Facts } from "../facts.ts";
import { about, type Finding, failure, problemsPerCodeMax, warning } from "../finding.ts";
import { findFaults, listCrashes } from "../service-faults.ts";
import {
	buildServiceRows,
	classifyService,
	findDecisiveFault,
	hasInstanceCounts,
	isUserService,
	type ServiceCounts,
	type ServiceRow,
	servicesCommand,
} from "../service-rows.ts";

const codeByState = {
	DOWN: "service-down",
	degraded: "service-degraded",
	starting: "service-starting",
	maint: "service-maintenance",
} as const satisfies Record<string, ProblemCode>;

interface HealthFindings {
	readonly found: readonly Finding[];
	/**
	 * Counts, by code, the problems beyond `problemsPerCodeMax`. No findings are created for them, which keeps the rule
	 * fast even with 100,000 failing services.
	 */
	readonly leftOut: ClusterStatus["Counts"];
	/** The number of healthy services and of all services; null if that is unknown. */
	readonly serviceCounts: StatusOverview["Healthy"]["Services"];
	/** The services that a fault makes worse than their checks do, with the code of their real state. */
	readonly worsened: ReadonlyMap<string, ProblemCode>;
}

/** Returns one problem for each service that is not healthy, including those that were lost with a server. */
export function findUnhealthyServices({
	summaries,
	lostServers,
	tools,
	routes,
}: Pick<Facts, "summaries" | "lostServers" | "tools" | "routes">): HealthFindings {
	if (summaries === undefined || !hasInstanceCounts(summaries))
		return { found: [], leftOut: {}, serviceCounts: null, worsened: new Map() };

	const lost = "error" in lostServers ? [] : lostServers;
	const servicesOnLostServers = new Set(lost.flatMap(({ Services }) => Services));

	const counts = { DOWN: 0, degraded: 0, starting: 0, maint: 0, healthy: 0 };
	const leftOut: Partial<Record<ProblemCode, number>> = {};
	const listed: ServiceCounts[] = [];
	let unlistedCount = 0;
	let healthyCount = 0;
	const worsened = new Map<string, ProblemCode>();
	const faults = findFaults(routes, listCrashes(tools));

	for (const summary of withoutEndlessStarts(summaries, tools).filter(isUserService)) {
		const state = classifyService(summary);

		// A service that had instances on a lost server is never healthy, so it is always listed.
		const wasOnLostServer = servicesOnLostServers.has(summary.Name);
		if (!wasOnLostServer) counts[state]++;

		// A fault keeps its service out of the healthy ones, but is reported for its route or container.
		const circumstances = { faults: faults.get(summary.Name), hasLostInstances: wasOnLostServer };
		const realState = classifyService(summary, circumstances);
		if (realState === "healthy") healthyCount++;
		else if (findDecisiveFault(summary, circumstances)) worsened.set(summary.Name, codeByState[realState]);

		const isProblemWithinLimit = state !== "healthy" && counts[state] <= problemsPerCodeMax;
		if (wasOnLostServer || isProblemWithinLimit) {
			listed.push(summary);
		} else {
			unlistedCount++;
			if (state !== "healthy") leftOut[codeByState[state]] = counts[state] - problemsPerCodeMax;
		}
	}

	const rows = buildServiceRows(listed, lost);
	return {
		found: rows.flatMap(describeServiceProblem),
		leftOut,
		serviceCounts: { Ready: healthyCount, Total: rows.length + unlistedCount },
		worsened,
	};
}

/**
 * Counts the starting instances of a service as down if it has a container that keeps crashing, and so starts forever.
 */
function withoutEndlessStarts(summaries: readonly ServiceCounts[], tools: Facts["tools"]): readonly ServiceCounts[] {
	const crashes = tools.flatMap(({ Problems = [] }) => Problems.filter(({ Code }) => Code === "crash-loop"));
	const crashing = new Set(crashes.flatMap(({ Instances = [] }) => Instances.map(({ Service }) => Service)));
	return summaries.map((each) => (crashing.has(each.Name) ? { ...each, InstancesStarting: 0 } : each));
}

/** Returns the names of the services whose only problem is that checks await their first result. */
export function findStartingServices({
	summaries = [],
	tools,
}: Pick<Facts, "summaries" | "tools">): ReadonlySet<string> {
	const candidates = summaries.filter(({ InstancesStarting }) => InstancesStarting !== undefined);
	const starting = withoutEndlessStarts(candidates, tools).filter((each) => classifyService(each) === "starting");
	return new Set(starting.map(({ Name }) => Name));
}

function describeServiceProblem(row: ServiceRow): readonly Finding[] {
	const { name, state, servingCount, instanceCount, changedMs, cause, isOnlyReduced } = row;
	if (state === "healthy") return [];

	const phrase = {
		DOWN: "is down",
		degraded: "is degraded",
		starting: "is starting",
		maint: "has instances in maintenance",
	}[state];
	const text = `service ${name} ${phrase}${cause === "" ? "" : `: ${cause}`}`;
	const since = Number.isNaN(changedMs) ? {} : { Since: new Date(changedMs).toISOString() };
	const createFinding = state === "DOWN" ? failure : warning;

	return [
		createFinding(codeByState[state], text, servicesCommand(name), {
			...about("service", name),
			...since,
			Reason: cause,
			Instances: { Ready: servingCount, Total: instanceCount },
			// If a lost server is the only cause, the `server-lost` problem already covers this service.
			...(isOnlyReduced && { IsDetail: true }),
		}),
	];
}
