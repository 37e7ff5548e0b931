import { sameBytes } from "../../../lib/collections/bytes.ts";

/**
 * Checks the properties that must hold at every moment of every run (Raft paper, figure 3), and records the first
 * violation.
 */
export class Invariants {
	readonly #trace: (text: string) => void;
	/** The leader of each term. */
	readonly #leaders = new Map<number, string>();
	/** The first command that any server applied at each log index. */
	readonly #applied = new Map<number, Uint8Array>();
	/** When each session that held a lock ended, by session ID. */
	readonly #sessionEnds = new Map<string, number>();
	violation: string | undefined;
	/** Number of elections won so far. */
	electionCount = 0;

	constructor(trace: (text: string) => void) {
		this.#trace = trace;
	}

	/** Reports a violated invariant. Only the first violation is kept. */
	reportViolation(description: string): void {
		this.violation ??= description;
		this.#trace(`BROKEN ${description}`);
	}

	/** Records an election, and checks election safety: a term has at most one leader. */
	recordElection(id: string, term: number): void {
		this.electionCount++;
		this.#trace(`${id} leads term ${term}`);
		const other = this.#leaders.get(term);
		if (other !== undefined && other !== id)
			this.reportViolation(`election safety: ${other} and ${id} are both leaders in term ${term}`);
		this.#leaders.set(term, id);
	}

	/** The ID of the leader with the highest term. */
	get lastLeader(): string | undefined {
		return this.#leaders.get(Math.max(...this.#leaders.keys()));
	}

	/**
	 * Records that a server applied a command, and checks state machine safety: all servers apply the same command at an
	 * index.
	 */
	recordApplied(id: string, index: number, command: Uint8Array): void {
		const first = this.#applied.get(index);
		if (first === undefined) this.#applied.set(index, command.slice());
		else if (!sameBytes(first, command))
			this.reportViolation(`state machine safety: ${id} applied a different command at index ${index}`);
	}

	/** Forgets the elections and entries so far, because a recovery can use their terms and indexes again. */
	forgetLog(): void {
		this.#leaders.clear();
		this.#applied.clear();
	}

	get appliedCount(): number {
		return this.#applied.size;
	}

	/** Records the time at which a session that held a lock ended. */
	sessionEnded(id: string, atMs: number): void {
		if (!this.#sessionEnds.has(id)) this.#sessionEnds.set(id, atMs);
	}

	sessionEndMs(id: string): number | undefined {
		return this.#sessionEnds.get(id);
	}
}
