import { comparison, figure, type Unit } from "../report/cells.ts";
import type { Figures, Row, Sample } from "./rows.ts";

/** The columns of a table after the label. */
export interface Columns {
	readonly head: readonly string[];
	cells(row: Row, figures: Figures): readonly string[];
}

export function valueColumns(peer: string): Columns {
	return {
		head: ["disco", peer, "disco is"],
		cells: ({ unit }, figures) => compare(unit, figures, ({ value }) => value),
	};
}

/** Requests per second, requests per CPU second, and the 99th percentile of the latency. */
export const rateColumns: Columns = {
	head: ["disco", "Consul", "disco is", "disco", "Consul", "disco is", "p99 of disco", "p99 of Consul"],
	cells: (_row, figures) => [
		...compare("/s", figures, ({ value }) => value),
		...compare("/CPU s", figures, ({ processorMs = Number.NaN }) => 1_000 / processorMs),
		...[figures.disco, figures.peer].map((samples) =>
			figure(
				"ms",
				samples.map(({ p99Ms = Number.NaN }) => p99Ms),
			),
		),
	],
};

function compare(unit: Unit, { disco, peer }: Figures, value: (sample: Sample) => number): readonly string[] {
	return comparison(unit, disco.map(value), peer.map(value));
}
