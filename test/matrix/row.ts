import type { DevAgent } from "../support/dev-agents.ts";

/** The agents and commands that all rows of a run share. */
export interface World {
	/** Our agent. */
	readonly disco: DevAgent;
	/** The real Consul. */
	readonly consul: DevAgent;
	/** Runs the real `consul` against an agent, and returns its output. Fails unless the exit code is 0. */
	consulCommand(agent: DevAgent, ...args: readonly string[]): Promise<string>;
	/** Like `consulCommand`, with `disco`. */
	discoCommand(agent: DevAgent, ...args: readonly string[]): Promise<string>;
	/** Returns an empty directory for each row. */
	dir(): string;
}

/** One of our programs together with another program. */
export interface Row {
	readonly ours: string;
	readonly theirs: string;
	/** The feature that the two programs are tested on. */
	readonly what: string;
	/** Why this does not work; `run` must then fail. */
	readonly differs?: string;
	/** The row mostly waits and does not affect others, so it starts together with the first row. */
	readonly waits?: true;
	run(world: World): Promise<void>;
}

/** A combination that another test file checks. The row is valid as long as that file has a test with this name. */
export interface Elsewhere extends Omit<Row, "run" | "differs" | "waits"> {
	readonly file: string;
	readonly test: string;
}

export type Outcome = "works" | `differs: ${string}` | `FAILS: ${string}`;

/**
 * Returns the matrix as a Markdown table, with one line for each pair of programs and outcome, in the order of the
 * rows.
 */
export function table(rows: readonly { readonly row: Row | Elsewhere; readonly outcome: Outcome }[]): string {
	const groups = new Map<string, string[]>();
	for (const { row, outcome } of rows) {
		const start = `| ${row.ours} | ${row.theirs} | ${outcome} |`;
		groups.set(start, [...(groups.get(start) ?? []), row.what.replaceAll("|", "\\|")]);
	}
	const lines = [...groups].map(([start, functions]) => `${start} ${functions.join("<br>")} |`);
	return ["| disco | other program | outcome | together |", "|---|---|---|---|", ...lines].join("\n");
}
