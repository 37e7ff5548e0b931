import { setMaxListeners } from "node:events";
import type { ToolProblem } from "../../lib/api/index.ts";
import { type Clock, pause } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";

const firstPauseMs = 1_000;
const pauseMaxMs = 30_000;
/** A job counts as working again after this time, so that one that fails after each start stays in the status. */
const recoveredMs = 10_000;

/** Work that routing does not depend on. It runs until its signal is aborted. */
export type SideJob = (signal: AbortSignal) => Promise<unknown>;

/** Runs side jobs so that each one fails alone, is restarted with backoff, and is a problem in the status meanwhile. */
export class SideJobs {
	readonly #clock: Clock;
	readonly #log: Logger;
	readonly #failures = new Map<string, string>();

	constructor(clock: Clock, log: Logger) {
		this.#clock = clock;
		this.#log = log;
	}

	/** Resolves after the signal has been aborted, and never rejects. */
	async run(name: string, job: SideJob, signal: AbortSignal): Promise<void> {
		let pauseMs = firstPauseMs;

		while (!signal.aborted) {
			const recovery = this.#clock.after(recoveredMs, () => this.#failures.delete(name));
			const failure = await attempt(job, signal);
			recovery.cancel();
			if (failure === undefined) break;

			pauseMs = this.#failures.has(name) ? Math.min(pauseMs * 2, pauseMaxMs) : firstPauseMs;
			const text = `the job "${name}" has failed and is restarted: ${failure}`;
			if (this.#failures.get(name) !== text) this.#log.error(text);
			this.#failures.set(name, text);
			await pause(pauseMs, this.#clock, signal);
		}
		this.#failures.delete(name);
	}

	get problems(): readonly ToolProblem[] {
		return [...this.#failures.values()].map((Text) => ({ Code: "side-job-failed", Text }));
	}
}

/** Returns why the job has failed. It gets its own signal, so that its other loops end with the one that has failed. */
async function attempt(job: SideJob, signal: AbortSignal): Promise<string | undefined> {
	const own = new AbortController();
	const end = () => own.abort();
	setMaxListeners(0, own.signal);
	signal.addEventListener("abort", end);

	try {
		await job(own.signal);
		return undefined;
	} catch (error) {
		return errorMessage(error);
	} finally {
		signal.removeEventListener("abort", end);
		end();
	}
}
