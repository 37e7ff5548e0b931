import type { Random } from "../../lib/env/index.ts";
import type { Agent } from "../agents.ts";

/** The place where rows are measured: a new agent, which is disco or Consul, and a directory for files. */
export interface Site {
	readonly agent: Agent;
	readonly dir: string;
	/** The number of things in the input. */
	readonly size: number;
	/** Returns a generator that starts from the run's seed, so that both sides get the same input. */
	readonly newRandom: () => Random;
}

/** What an agent contains before its rows are measured. Rows with the same data set share their agents. */
export interface DataSet {
	/** The usual size. Each row also runs at ten times that. */
	readonly size: number;
	readonly hasAcl?: true;
	readonly fill?: (site: Site) => Promise<unknown>;
}

export interface Row {
	readonly name: string;
	readonly data: DataSet;
	/** Whether Consul or consul-template can do the same. */
	readonly hasPeer: boolean;
	/** Set if `measure` leaves out the start of the process. Otherwise, the result for the size 1 is subtracted. */
	readonly excludesStart?: true;
	/** Returns CPU time in milliseconds. */
	readonly measure: (site: Site) => Promise<number>;
}
