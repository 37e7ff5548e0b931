import type { Clock } from "../../lib/env/index.ts";

const reportEveryMs = 2_000;

/** Progress while recovering a long log. */
export interface RecoveryProgress {
	/** Whether the entries are being read from the disk or applied to the state machine. */
	readonly stage: "read" | "applied";
	/** The number of entries that have been read or applied so far. */
	readonly entryCount: number;
	/** The total number of entries, or undefined if it is not known. */
	readonly totalCount?: number;
}

/** Reports the progress of a task every two seconds. Reports nothing for shorter tasks. */
export class ProgressReporter {
	readonly #clock: Clock;
	readonly #report: (progress: RecoveryProgress) => void;
	/** Undefined while no task is running. */
	#reportAtMs: number | undefined;

	constructor(clock: Clock, report: ((progress: RecoveryProgress) => void) | undefined) {
		this.#clock = clock;
		this.#report = report ?? (() => undefined);
	}

	/** Records the current progress, and reports it if a report is due. */
	update(progress: RecoveryProgress): void {
		const nowMs = this.#clock.monotonicMs();
		this.#reportAtMs ??= nowMs + reportEveryMs;
		if (nowMs < this.#reportAtMs) return;

		this.#reportAtMs = nowMs + reportEveryMs;
		this.#report(progress);
	}

	/** Ends the current task. The next call to `update` begins a new one. */
	done(): void {
		this.#reportAtMs = undefined;
	}
}
