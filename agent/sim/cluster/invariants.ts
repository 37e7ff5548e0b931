import { sameBytes } from "../../util/same-bytes.ts";

/**
 * Checks that must hold at every moment of every run (Raft, figure 3). Records the first violation.
 */
export class Invariants {
	readonly #trace: (text: string) => void;
	readonly #leaders = new Map<number, string>();
	/** Index -> the command that the first server applied there. */
	readonly #applied = new Map<number, Uint8Array>();
	readonly #sessionEnds = new Map<string, number>();
	breach: string | undefined;
	/** Number of elected leaders. */
	electionCount = 0;

	constructor(trace: (text: string) => void) {
		this.#trace = trace;
	}

	broken(what: string): void {
		this.breach ??= what;
		this.#trace(`BROKEN ${what}`);
	}

	/** Checks election safety: a term has at most one leader. */
	leads(id: string, term: number): void {
		this.electionCount++;
		this.#trace(`${id} leads term ${term}`);
		const other = this.#leaders.get(term);
		if (other !== undefined && other !== id) this.broken(`election safety: ${other} and ${id} both lead term ${term}`);
		this.#leaders.set(term, id);
	}

	/** The leader with the highest term. */
	get lastLeader(): string | undefined {
		return this.#leaders.get(Math.max(...this.#leaders.keys()));
	}

	/** Checks state machine safety: all servers apply the same command at an index. */
	applied(id: string, index: number, command: Uint8Array): void {
		const first = this.#applied.get(index);
		if (first === undefined) this.#applied.set(index, command.slice());
		else if (!sameBytes(first, command)) this.broken(`state machine safety: ${id} applies another command at ${index}`);
	}

	get appliedCount(): number {
		return this.#applied.size;
	}

	/** Records when a session ended while it held a lock. */
	sessionEnded(id: string, atMs: number): void {
		if (!this.#sessionEnds.has(id)) this.#sessionEnds.set(id, atMs);
	}

	sessionEndMs(id: string): number | undefined {
		return this.#sessionEnds.get(id);
	}
}
