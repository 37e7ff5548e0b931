import type { Cores } from "./cores.ts";

/** One line of the table. */
export interface Row {
	readonly name: string;
	readonly label: string;
	readonly unit: Unit;
	/** Estimated duration, so that a run ends in time. */
	readonly durationS: number;
}

/** Single timings of a few milliseconds vary much more than rates, so their rows run this many times more rounds. */
export const shortTimeFactor = 5;

export type Unit = "per second" | "ms" | "MB";

/** One measurement of one program. */
export interface Sample {
	readonly value: number;
	/** CPU time of the measured program for one response or one run. Memory rows do not have it. */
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
	/** Whether the rows are measured for each number of cores, or only with all cores. */
	readonly pinned: boolean;
	/** Measures these rows with `run.measure`. */
	measure(rows: readonly Row[], run: Run): Promise<void>;
}

export interface Run {
	readonly cores: Cores;
	readonly rounds: number;
	readonly seconds: number;
	/** Returns whether there is time for this row. Otherwise the next run measures it. */
	hasTime(row: Row): boolean;
	/** Measures a row and stores its figures. A failure is printed and does not stop the other rows. */
	measure(row: Row, figures: () => Promise<Figures>): Promise<void>;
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
