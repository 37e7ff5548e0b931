import { DiscoError } from "../../lib/errors.ts";
import { leadershipLost } from "./log-errors.ts";
import { type Committed, pendingBytesMax, pendingProposalsMax } from "./replicated-log.ts";

interface Proposal<Result> {
	readonly index: number;
	/**
	 * The term in which the proposal was made. If the entry at its index has a different term, the proposal was
	 * overwritten.
	 */
	readonly term: number;
	readonly sizeBytes: number;
	readonly resolve: (committed: Committed<Result>) => void;
	readonly reject: (error: DiscoError) => void;
}

/** The number of settled proposals that may accumulate before the list is trimmed. */
const settledMax = 1_024;

/**
 * The commands that this leader has appended to the log and whose callers are still waiting for a result. A proposal is
 * "settled" once its promise has been resolved or rejected.
 */
export class Proposals<Result> {
	/** Sorted by index, which is also the order in which they settle. A map would be several times slower. */
	#list: Proposal<Result>[] = [];
	/** Number of proposals at the beginning of the list that are settled. */
	#settledCount = 0;
	#sizeBytes = 0;

	get count(): number {
		return this.#list.length - this.#settledCount;
	}

	hasRoom(sizeBytes: number): boolean {
		return this.count < pendingProposalsMax && this.#sizeBytes + sizeBytes <= pendingBytesMax;
	}

	add(proposal: Proposal<Result>): void {
		// Pending proposals at or after the new one's index can no longer succeed: another leader overwrote their entries
		// before this server was re-elected.
		while (this.count > 0 && (this.#list.at(-1) as Proposal<Result>).index >= proposal.index) {
			const replaced = this.#list.pop() as Proposal<Result>;
			this.#sizeBytes -= replaced.sizeBytes;
			replaced.reject(leadershipLost());
		}

		this.#list.push(proposal);
		this.#sizeBytes += proposal.sizeBytes;
	}

	/**
	 * Settles the proposals through `index`, after the entry at that index was applied. `term` is the term of that entry.
	 * `outcome` is its result, or an error that is the same on all servers.
	 */
	applied(index: number, term: number, outcome: Committed<Result> | DiscoError): void {
		for (;;) {
			const proposal = this.#list[this.#settledCount];
			if (proposal === undefined || proposal.index > index) return;

			this.#settledCount++;
			this.#sizeBytes -= proposal.sizeBytes;

			// The result of an earlier proposal is unknown, because its entry was skipped when a snapshot was installed. A
			// different term means that another leader overwrote the entry.
			if (proposal.index < index || proposal.term !== term) proposal.reject(leadershipLost());
			else if (outcome instanceof DiscoError) proposal.reject(outcome);
			else proposal.resolve(outcome);
			this.#trim();
		}
	}

	rejectAll(error: DiscoError): void {
		const pending = this.#list.slice(this.#settledCount);
		this.#list = [];
		this.#settledCount = 0;
		this.#sizeBytes = 0;
		for (const { reject } of pending) reject(error);
	}

	/** Frees the settled proposals. */
	#trim(): void {
		if (this.count === 0) this.#list.length = 0;
		else if (this.#settledCount >= settledMax) this.#list.splice(0, this.#settledCount);
		else return;
		this.#settledCount = 0;
	}
}
