import type { Table } from "../report/table.ts";
import type { Row } from "./row.ts";

/** CPU times in milliseconds, without the start of the process. */
export interface Result {
	readonly row: Pick<Row, "name" | "data" | "excludesStart">;
	readonly usualMs: number;
	readonly largeMs: number;
	readonly peerLargeMs: number | undefined;
	readonly peerUsualMs: number | undefined;
}

const growthMax = 13;
const ratioMax = 2;

/** The start of a process varies by about this much, so a smaller difference between two runs counts as this. */
const resolutionMs = 20;

function judge({ row, usualMs, largeMs, peerLargeMs }: Result) {
	const resolved = (ms: number) => (row.excludesStart ? ms : Math.max(ms, resolutionMs));
	const growth = resolved(largeMs) / resolved(usualMs);
	const ratio = peerLargeMs === undefined ? undefined : resolved(largeMs) / resolved(peerLargeMs);
	return { growth, ratio, shareOfGoal: Math.max(growth / growthMax, (ratio ?? 0) / ratioMax) };
}

const figure = (value: number | undefined) => (value === undefined ? "" : String(Number(value.toPrecision(3))));

/** Returns the results as a table, beginning with the row that misses a goal by the largest factor. */
export function resultTable(results: readonly Result[]): Table {
	const judged = results.map((result) => ({ ...result, ...judge(result) }));
	return {
		name: `CPU time in ms; the goals are a growth of at most ${growthMax}, and a ratio of at most ${ratioMax}`,
		head: ["", "size", "disco", "at ten times", "growth", "peer", "at ten times", "ratio", "goals"],
		rows: judged
			.sort((a, b) => b.shareOfGoal - a.shareOfGoal)
			.map(({ row, usualMs, largeMs, growth, peerUsualMs, peerLargeMs, ratio, shareOfGoal }) => [
				row.name,
				...[row.data.size, usualMs, largeMs, growth, peerUsualMs, peerLargeMs, ratio].map(figure),
				shareOfGoal > 1 ? "missed" : "met",
			]),
	};
}
