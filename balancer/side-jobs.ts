import { setMaxListeners } from "node:events";
import { Backoff } from "../lib/async/backoff.ts";
import { keepRunning } from "../lib/async/restart-loop.ts";
import { errorMessage } from "../lib/errors.ts";
import type { ToolProblem } from "../protocol/api/index.ts";
import type { BalancerDependencies } from "./dependencies.ts";

const restartDelay = { firstMs: 1_000, maxMs: 30_000 };
/**
 * A job counts as recovered only after running this long. Otherwise a job that fails after every restart would keep
 * disappearing from the reported problems.
 */
const recoveredAfterMs = 10_000;

/** Work that routing does not depend on. It runs until its signal is aborted. */
export type SideJob = (signal: AbortSignal) => Promise<unknown>;

type SideJobsDependencies = Pick<BalancerDependencies, "clock" | "activity" | "log">;

interface Failure {
	readonly error: unknown;
}

/**
 * Runs side jobs in isolation. A job that fails is restarted with backoff, and appears as a problem in the status until
 * it recovers.
 */
export class SideJobs {
	readonly #dependencies: SideJobsDependencies;
	readonly #failures = new Map<string, string>();

	constructor(dependencies: SideJobsDependencies) {
		this.#dependencies = dependencies;
	}

	/** Resolves after the signal has been aborted, and never rejects. */
	async run(name: string, job: SideJob, signal: AbortSignal): Promise<void> {
		const { clock, activity, log } = this.#dependencies;

		const onFailure = ({ error }: Failure) => {
			const text = `the job "${name}" failed and will be restarted: ${errorMessage(error)}`;
			// Jobs handle the errors that they expect, so this is probably a bug.
			const stack = error instanceof Error ? error.stack : undefined;
			if (this.#failures.get(name) !== text) log.error(text, stack === undefined ? undefined : { stack });

			this.#failures.set(name, text);
			activity.notify();
		};
		const recovery = { afterMs: recoveredAfterMs, onRecovered: () => this.#failures.delete(name) };
		const backoff = new Backoff(restartDelay);

		const run = () => runJobOnce(job, signal);
		await keepRunning({ run, onFailure, backoff, stableMs: recoveredAfterMs, recovery }, clock, signal);
		this.#failures.delete(name);
	}

	get problems(): readonly ToolProblem[] {
		return [...this.#failures.values()].map((Text) => ({ Code: "side-job-failed", Text }));
	}
}

/**
 * Runs a job once and returns its failure, if any. The job gets its own signal, so that when one of its loops fails,
 * the others stop too.
 */
async function runJobOnce(job: SideJob, signal: AbortSignal): Promise<Failure | undefined> {
	const controller = new AbortController();
	const abort = () => controller.abort();
	setMaxListeners(0, controller.signal);
	signal.addEventListener("abort", abort);

	try {
		await job(controller.signal);
		return undefined;
	} catch (error) {
		return { error };
	} finally {
		signal.removeEventListener("abort", abort);
		abort();
	}
}
