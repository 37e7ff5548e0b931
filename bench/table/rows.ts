import type { Unit } from "../report/cells.ts";

/** One line of the table. */
export interface Row {
	readonly name: string;
	readonly label: string;
	readonly unit: Unit;
}

/** Single timings of a few milliseconds vary much more than rates, so their rows run this many times more rounds. */
export const shortTimeFactor = 5;

/** One measurement of one program. */
export interface Sample {
	readonly value: number;
	/** CPU time of the measured program for one response, if it is measured. */
	readonly processorMs?: number;
	/** The 99th percentile latency, if it is measured. */
	readonly p99Ms?: number;
}

/** The samples of one row, round by round. */
export interface Figures<Result = Sample> {
	readonly disco: readonly Result[];
	readonly peer: readonly Result[];
}

/** Rows that need the same agents and the same data. */
export interface Stage {
	readonly rows: readonly Row[];
	/** Measures these rows, and passes their figures to `run.record`. */
	measure(rows: readonly Row[], run: Run): Promise<void>;
}

export interface Run {
	readonly rounds: number;
	readonly seconds: number;
	record(row: Row, figures: Figures): void;
}

/** Measures a row by alternating between the programs, so that changes in the machine's speed affect both equally. */
export async function measureAlternately<Side, Result = Sample>(
	rounds: number,
	sides: { readonly disco: Side; readonly peer: Side },
	measure: (side: Side) => Promise<Result>,
): Promise<Figures<Result>> {
	const figures: { disco: Result[]; peer: Result[] } = { disco: [], peer: [] };
	for (let round = 0; round < rounds; round++) {
		figures.disco.push(await measure(sides.disco));
		figures.peer.push(await measure(sides.peer));
	}
	return figures;
}
