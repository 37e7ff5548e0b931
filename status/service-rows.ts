import { oneLine } from "../lib/text/index.ts";
import { shellWord } from "../lib/text/shell.ts";
import type { BriefServiceSummary, LostServer } from "../protocol/api/index.ts";
import { hideSecrets } from "./hide-secrets.ts";
import type { Fault } from "./service-faults.ts";

/**
 * The states of services as they are displayed, from worst to best.
 *
 * - `DOWN`: no instance receives traffic because checks are failing, or its instances leave all its routes down.
 * - `degraded`: some instances are failing, ejected, crashed or lost, but others receive traffic.
 * - `starting`: nothing is failing, but some instances await the first result of a check.
 * - `maint`: nothing is failing, but some instances are in maintenance.
 */
const states = ["DOWN", "degraded", "starting", "maint", "healthy"] as const;

/** A row in the table of services. A "lost" server is one that failed and was then removed by autopilot. */
export interface ServiceRow {
	readonly name: string;
	readonly state: (typeof states)[number];
	/** The number of instances that receive traffic. */
	readonly servingCount: number;
	/** The number of registered instances. Instances on a lost server are no longer registered. */
	readonly instanceCount: number;
	readonly tags: readonly string[];
	/** When the service last changed; NaN if that is unknown. */
	readonly changedMs: number;
	/** Why the service is not healthy; empty if there is no reason to show. */
	readonly cause: string;
	/** Set if the state and its cause come from a fault that the checks do not show. */
	readonly fault?: Fault["kind"];
	/** Whether the service's only problem is that some of its instances were on a lost server. */
	readonly isOnlyReduced: boolean;
}

/** The fields of a service's summary that its row needs. */
export type ServiceCounts = Pick<
	BriefServiceSummary,
	| "Name"
	| "Tags"
	| "InstanceCount"
	| "InstancesCritical"
	| "InstancesStarting"
	| "InstancesWarning"
	| "InstancesMaintenance"
	| "Reason"
	| "ChangedAt"
>;

/** Returns whether the summaries include instance counts by status. Summaries from Consul agents do not. */
export function hasInstanceCounts(summaries: readonly BriefServiceSummary[]): boolean {
	return summaries[0] === undefined || Object.hasOwn(summaries[0], "Status");
}

/** Returns true for every service except `consul`, under which the servers register themselves. */
export function isUserService({ Name }: { readonly Name: string }): boolean {
	return Name !== "consul";
}

/** Builds a row for each service, worst first, including the services that were lost with a server. */
export function buildServiceRows(
	services: readonly ServiceCounts[],
	lost: readonly LostServer[],
	faults?: ReadonlyMap<string, readonly Fault[]>,
): readonly ServiceRow[] {
	const lostNames = new Set(lost.flatMap(({ Services }) => Services));
	const rows = new Map(
		services.map((each) => {
			const circumstances = { faults: faults?.get(each.Name), hasLostInstances: lostNames.has(each.Name) };
			return [each.Name, buildRow(each, circumstances)];
		}),
	);
	for (const name of lostNames) {
		const servers = lost.filter(({ Services }) => Services.includes(name));
		rows.set(name, buildRowAfterLoss(name, rows.get(name), servers));
	}

	return [...rows.values()].sort(
		(a, b) => states.indexOf(a.state) - states.indexOf(b.state) || (a.name < b.name ? -1 : 1),
	);
}

/** Formats how many of the instances receive traffic, such as `5/8`. */
export function formatServingCount({
	servingCount,
	instanceCount,
}: Pick<ServiceRow, "servingCount" | "instanceCount">): string {
	return instanceCount === 0 ? "0" : `${servingCount}/${instanceCount}`;
}

type InstanceCounts = Omit<ServiceCounts, "Name" | "Tags" | "Reason">;

/** What is known about a service apart from the checks of its registered instances. */
export interface Circumstances {
	readonly faults?: readonly Fault[] | undefined;
	readonly hasLostInstances?: boolean;
}

/** Returns a service's state for `disco status`, `disco services` and the web UI. */
export function classifyService(
	counts: InstanceCounts,
	{ faults: allFaults, hasLostInstances = false }: Circumstances = {},
): ServiceRow["state"] {
	const { InstanceCount, InstancesCritical, InstancesWarning, InstancesMaintenance, InstancesStarting = 0 } = counts;
	const faults = withoutExplained(counts, allFaults);
	// Instances without a route still serve the clients that find them through DNS.
	if (faults.some(({ isTotal, routedCount = 0 }) => isTotal && routedCount >= InstanceCount)) return "DOWN";

	// A container that keeps crashing starts forever, so it counts as down.
	const startingCount = faults.some(({ kind }) => kind === "crash-loop") ? 0 : InstancesStarting;
	if (InstancesCritical + InstancesWarning > startingCount || hasLostInstances)
		return InstanceCount === InstancesCritical + InstancesMaintenance ? "DOWN" : "degraded";

	if (faults.length > 0) return "degraded";
	if (startingCount > 0) return "starting";
	return InstancesMaintenance > 0 ? "maint" : "healthy";
}

/** Returns the fault that makes a service's state worse than its checks do, if one does. */
export function findDecisiveFault(
	counts: InstanceCounts,
	{ faults = [], hasLostInstances = false }: Circumstances,
): Fault | undefined {
	const ofChecks = classifyService(counts, { hasLostInstances });
	return classifyService(counts, { faults, hasLostInstances }) === ofChecks
		? undefined
		: withoutExplained(counts, faults)[0];
}

/** Leaves out the routes that lack an instance if no instance passes its checks, because the checks then say why. */
function withoutExplained(counts: InstanceCounts, faults: readonly Fault[] = []): readonly Fault[] {
	const isServing = counts.InstanceCount > counts.InstancesCritical + counts.InstancesMaintenance;
	return isServing ? faults : faults.filter(({ kind }) => kind !== "route-unserved");
}

function buildRow(summary: ServiceCounts, circumstances: Circumstances): ServiceRow {
	const { Name, InstanceCount, InstancesCritical, InstancesWarning, InstancesMaintenance, Reason, ChangedAt } = summary;
	const ejectedCount = circumstances.faults?.filter(({ kind }) => kind === "ejected").length ?? 0;
	const servingCount = Math.max(0, InstanceCount - InstancesCritical - InstancesMaintenance - ejectedCount);

	const isFailing = InstancesCritical + InstancesWarning > 0;
	const hasOnlyWarnings = isFailing && InstancesCritical === 0;
	const warningCount = `${InstancesWarning} ${InstancesWarning === 1 ? "warning" : "warnings"}`;
	const prefix = hasOnlyWarnings ? `${warningCount}: ` : "";

	const ofChecks = classifyService(summary);
	const checkCause = ofChecks === "starting" ? "a check has no result yet" : `${prefix}${extractCause(Reason)}`;
	const fault = findDecisiveFault(summary, circumstances);
	return {
		name: Name,
		state: classifyService(summary, circumstances),
		servingCount,
		instanceCount: InstanceCount,
		tags: summary.Tags ?? [],
		changedMs: Date.parse(ChangedAt ?? ""),
		cause: fault?.reason ?? checkCause,
		...(fault && { fault: fault.kind }),
		isOnlyReduced: circumstances.hasLostInstances === true && ofChecks === "healthy",
	};
}

/** Returns the row of a service that had instances on lost servers. `row` is undefined if it has no other instances. */
function buildRowAfterLoss(name: string, row: ServiceRow | undefined, servers: readonly LostServer[]): ServiceRow {
	const loss = `lost with ${servers.map(({ Name }) => Name).join(", ")}`;
	if (row === undefined) {
		const changedMs = Math.max(...servers.map(({ Failed, Removed }) => Date.parse(Failed ?? Removed)));
		return {
			name,
			state: "DOWN",
			servingCount: 0,
			instanceCount: 0,
			tags: [],
			changedMs,
			cause: loss,
			isOnlyReduced: false,
		};
	}

	return {
		...row,
		cause: `${row.cause}${row.cause === "" ? "" : "; "}some ${loss}`,
	};
}

/**
 * Reduces a check's output to the cause of the failure. It hides secrets, and removes prefixes that only describe the
 * request, such as `HTTP GET URL: ` or `dial tcp ADDRESS: connect: `.
 */
export function extractCause(reason: string): string {
	return hideSecrets(reason)
		.replace(/^(?:HTTP \w+ \S+|\w+ "[^"]*"): /, "")
		.replace(/^dial \w+ \S+: (?:connect: )?/, "")
		.replace(/ Output: */, " ")
		.trim();
}

/** The subcommands of `disco services`. A service with one of these names must be preceded by `--`. */
export const reservedWords: readonly string[] = ["deregister", "help", "list", "register", "weight"];

/** Returns the command that lists a service's instances, even if its name looks like a flag or a subcommand. */
export function servicesCommand(name: string): string {
	const needsSeparator = name.startsWith("-") || reservedWords.includes(name);
	return `disco services ${needsSeparator ? "-- " : ""}${oneLine(shellWord(name))}`;
}
