import { readFileSync, writeFileSync } from "node:fs";
import { formatSpread, spread } from "../statistics.ts";
import type { Figures, Row, Sample, Unit } from "./rows.ts";

/** Returns the results of a row for this number of cores, if it was measured. */
export type Find = (row: Row, cores: number) => Figures | undefined;

/**
 * Returns the table in Markdown. It shows the values for the highest core count, and the ratios for every core count. A
 * ratio above 1 means that disco is better: it handles more requests, or needs less time or memory.
 */
export function markdownTable(rows: readonly Row[], coreCounts: readonly number[], find: Find): string {
	const most = Math.max(...coreCounts);
	const descending = [...coreCounts].sort((a, b) => b - a);

	const titles = descending.flatMap((count) => {
		const cores = count === 1 ? "1 core" : `${count} cores`;
		return [`ratio, ${cores}`, `per CPU second, ${cores}`];
	});

	const lines = rows.flatMap((row) => {
		const figures = find(row, most);
		const ratios = descending.flatMap((count) => ratioCells(row, find(row, count)));
		if (ratios.every((cell) => cell === "")) return [];
		const values = figures === undefined ? ["", ""] : [median(figures.disco, row), median(figures.peer, row)];
		return [[row.label, ...values, ...ratios]];
	});

	const head = ["", "disco", "Consul or consul-template", ...titles];
	return tableText(head, lines);
}

/** Returns a table of rates for this number of cores, including the 99th percentile latency of both programs. */
export function latencyTable(rows: readonly Row[], cores: number, find: Find): string {
	const p99 = (samples: readonly Sample[]) => rounded(spread(samples.map(({ p99Ms }) => p99Ms ?? Number.NaN)).median);
	const lines = rows.flatMap((row) => {
		const figures = find(row, cores);
		if (figures === undefined) return [];
		const { disco, peer } = figures;
		return [[row.label, median(disco, row), median(peer, row), ...ratioCells(row, figures), p99(disco), p99(peer)]];
	});
	return tableText(["", "disco", "Consul", "ratio", "per CPU second", "p99 disco, ms", "p99 Consul, ms"], lines);
}

function tableText(head: readonly string[], lines: readonly (readonly string[])[]): string {
	return [head, head.map(() => "---"), ...lines].map((cells) => `| ${cells.join(" | ")} |\n`).join("");
}

function ratioCells(row: Row, figures: Figures | undefined): readonly [string, string] {
	if (figures === undefined) return ["", ""];
	const { disco, peer } = figures;
	const ratios = disco.map(({ value }, round) => advantage(row.unit, value, peer[round]?.value ?? Number.NaN));
	const processor = disco.flatMap(({ processorMs }, round) => {
		const theirs = peer[round]?.processorMs;
		return processorMs === undefined || theirs === undefined ? [] : [theirs / processorMs];
	});
	return [formatSpread(spread(ratios)), processor.length === 0 ? "" : formatSpread(spread(processor))];
}

function advantage(unit: Unit, ours: number, theirs: number): number {
	return unit === "per second" ? ours / theirs : theirs / ours;
}

function median(samples: readonly Sample[], { unit }: Row): string {
	const value = rounded(spread(samples.map((sample) => sample.value)).median);
	return unit === "per second" ? `${value}/s` : `${value} ${unit}`;
}

function rounded(value: number): string {
	return value >= 100 ? Math.round(value).toLocaleString("en-US") : value.toPrecision(3);
}

/** Replaces the text between the two markers with this name in a file. Fails if they are missing. */
export function writeTable(path: string, name: string, table: string): void {
	const [begin, end] = [`<!-- ${name}: begin -->\n`, `<!-- ${name}: end -->`];
	const text = readFileSync(path, "utf8");
	const [from, to] = [text.indexOf(begin), text.indexOf(end)];
	if (from < 0 || to < from) throw new Error(`${path} has no marks for the table "${name}"`);
	writeFileSync(path, `${text.slice(0, from)}${begin}\n${table}\n${text.slice(to)}`);
}
