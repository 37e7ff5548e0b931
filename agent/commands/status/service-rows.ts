import type { BriefServiceSummary } from "../../../lib/api/index.ts";
import type { Facts } from "../doctor/facts.ts";
import { hideSecrets } from "../output/hide-secrets.ts";

/** The states of services, from worst to best. */
const states = ["DOWN", "degraded", "maint", "healthy"] as const;

export interface ServiceRow {
	readonly name: string;
	readonly state: (typeof states)[number];
	/** The instances that get clients, and all of them: `5/8`. */
	readonly serving: string;
	/** When the service last changed; NaN if that is unknown. */
	readonly changedMs: number;
	readonly cause: string;
}

/** Returns every service, worst first, including those that were lost with a server. Returns undefined if their health is unknown. */
export function serviceRows({
	summaries,
	lostServers,
}: Pick<Facts, "summaries" | "lostServers">): readonly ServiceRow[] | undefined {
	// Consul's agents do not count the instances that work.
	if (summaries === undefined || summaries.some((each) => !Object.hasOwn(each, "Status"))) return undefined;
	const rows = new Map(summaries.filter(({ Name }) => Name !== "consul").map((each) => [each.Name, rowOf(each)]));
	for (const { Name, Services, Removed } of "error" in lostServers ? [] : lostServers) {
		for (const name of Services.filter((each) => !rows.has(each)))
			rows.set(name, { name, state: "DOWN", serving: "0", changedMs: Date.parse(Removed), cause: `lost with ${Name}` });
	}
	return [...rows.values()].sort(
		(a, b) => states.indexOf(a.state) - states.indexOf(b.state) || (a.name < b.name ? -1 : 1),
	);
}

function rowOf(summary: BriefServiceSummary): ServiceRow {
	const { Name, InstanceCount, InstancesCritical, InstancesWarning, InstancesMaintenance, Reason, ChangedAt } = summary;
	const servingCount = InstanceCount - InstancesCritical - InstancesMaintenance;
	const isFailing = InstancesCritical + InstancesWarning > 0;
	const working = isFailing ? "degraded" : InstancesMaintenance > 0 ? "maint" : "healthy";
	return {
		name: Name,
		state: servingCount === 0 && isFailing ? "DOWN" : working,
		serving: `${servingCount}/${InstanceCount}`,
		changedMs: Date.parse(ChangedAt ?? ""),
		cause: causeFirst(hideSecrets(Reason)),
	};
}

/** Removes the request from the beginning of a check's output, because the line has room only for the cause. */
function causeFirst(reason: string): string {
	return reason
		.replace(/^(?:HTTP \w+ \S+|\w+ "[^"]*"): /, "")
		.replace(/^dial \w+ \S+: (?:connect: )?/, "")
		.replace(/ Output: */, " ")
		.trim();
}
