import { oneLine } from "../lib/text/index.ts";
import { shellWord } from "../lib/text/shell.ts";
import type { BriefServiceSummary, LostServer } from "../protocol/api/index.ts";
import { hideSecrets } from "./hide-secrets.ts";

/**
 * The states of services as they are displayed, from worst to best.
 *
 * - `DOWN`: checks are failing, and no instance receives traffic.
 * - `degraded`: some instances are failing or lost, but others receive traffic.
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
): readonly ServiceRow[] {
	const rows = new Map(services.map((each) => [each.Name, buildRow(each)]));
	for (const name of new Set(lost.flatMap(({ Services }) => Services))) {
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

/** Derives a service's state from the health of its instances. */
export function classifyService(summary: ServiceCounts): ServiceRow["state"] {
	const { InstanceCount, InstancesCritical, InstancesWarning, InstancesMaintenance } = summary;
	if (InstancesCritical + InstancesWarning === 0) return InstancesMaintenance > 0 ? "maint" : "healthy";
	if (InstancesCritical + InstancesWarning === summary.InstancesStarting) return "starting";
	return InstanceCount === InstancesCritical + InstancesMaintenance ? "DOWN" : "degraded";
}

function buildRow(summary: ServiceCounts): ServiceRow {
	const { Name, InstanceCount, InstancesCritical, InstancesWarning, InstancesMaintenance, Reason, ChangedAt } = summary;
	const servingCount = InstanceCount - InstancesCritical - InstancesMaintenance;

	const isFailing = InstancesCritical + InstancesWarning > 0;
	const hasOnlyWarnings = isFailing && InstancesCritical === 0;
	const warningCount = `${InstancesWarning} ${InstancesWarning === 1 ? "warning" : "warnings"}`;
	const prefix = hasOnlyWarnings ? `${warningCount}: ` : "";

	const state = classifyService(summary);
	return {
		name: Name,
		state,
		servingCount,
		instanceCount: InstanceCount,
		tags: summary.Tags ?? [],
		changedMs: Date.parse(ChangedAt ?? ""),
		cause: state === "starting" ? "a check has no result yet" : `${prefix}${extractCause(Reason)}`,
		isOnlyReduced: false,
	};
}

/** Returns the row of a service that had instances on lost servers. `row` is undefined if it has no other instances. */
function buildRowAfterLoss(name: string, row: ServiceRow | undefined, servers: readonly LostServer[]): ServiceRow {
	const loss = `lost with ${servers.map(({ Name }) => Name).join(", ")}`;
	if (row === undefined) {
		const changedMs = Math.max(...servers.map(({ Removed }) => Date.parse(Removed)));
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
		state: row.servingCount === 0 ? "DOWN" : "degraded",
		cause: `${row.cause}${row.cause === "" ? "" : "; "}some ${loss}`,
		isOnlyReduced: row.state === "healthy",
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
