import { formatAge } from "../../lib/duration.ts";
import { oneLine } from "../../lib/terminal/columns.ts";
import { wrapText, wrapWithLabel } from "../../lib/terminal/wrap.ts";
import { listWithOthers } from "../../lib/text/lists.ts";
import type { LostServer, Problem } from "../../protocol/api/index.ts";
import { removalCommand } from "../finding.ts";

const label = "LOST  ";
const namesMax = 11;

/** Returns the line that says when a server was lost, which means that it failed and was removed from the cluster. */
export function formatLostServer(
	{ Name, Removed, Instances }: LostServer,
	{ width, nowMs }: { readonly width: number; readonly nowMs: number },
): string {
	const instances = Instances === 0 ? "" : `, with ${Instances} ${Instances === 1 ? "instance" : "instances"} on it`;
	const age = formatAge(nowMs - Date.parse(Removed));
	return wrapWithLabel(label, `${oneLine(Name)}  failed and was removed ${age} ago${instances}.`, width);
}

/**
 * Returns a line for each lost server, followed by advice. `hasNoSpare` means that the cluster cannot survive another
 * failure, which adds a warning.
 */
export function formatLostServers(
	lost: readonly LostServer[],
	{ hasNoSpare, width, nowMs }: { readonly hasNoSpare: boolean; readonly width: number; readonly nowMs: number },
): string {
	if (lost.length === 0) return "";

	const names = lost.map(({ Name }) => oneLine(Name));
	const advice = [
		`${hasNoSpare ? "The cluster stops if another server fails. " : ""}Start ${listWithOthers(names, namesMax)} again.`,
		'Or add a replacement ("disco cluster token create server", or -server -retry-join in an open cluster), and then run',
		...names.map((name) => `${removalCommand(name)}.`),
	];

	const lines = lost.map((each) => formatLostServer(each, { width, nowMs }));
	return `${lines.join("")}${wrapText(advice.join(" "), { indent: " ".repeat(label.length), width })}`;
}

/**
 * Returns a line for each lost server that lists the services that it degrades: those that lost an instance, but whose
 * remaining instances are all healthy. Their problems are marked `IsDetail`, so they get no row in the service table.
 */
export function formatDegradedByLoss(
	lost: readonly LostServer[],
	serviceProblems: readonly Problem[],
	width: number,
): string {
	const hasTable = serviceProblems.some(({ IsDetail }) => !IsDetail);
	return lost
		.map(({ Name, Services }) => {
			const names = serviceProblems
				.filter(({ Subject, IsDetail }) => IsDetail && Services.includes(Subject.Name))
				.map(({ Subject }) => Subject.Name);
			const text = `Losing ${Name} ${hasTable ? "also " : ""}degrades ${listWithOthers(names, namesMax)}.`;
			return names.length === 0 ? "" : wrapText(oneLine(text), { indent: "", width });
		})
		.join("");
}
