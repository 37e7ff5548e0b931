import { DiscoError } from "../../../lib/errors.ts";

/**
 * Repeats an action with pauses until it is stopped. Client errors are expected while faults are injected; any other
 * error stops the worker.
 */
export class Worker {
	doneCount = 0;
	failedCount = 0;
	#over = false;
	readonly #done: Promise<void>;

	constructor(pauseMs: number, act: () => Promise<unknown>) {
		this.#done = this.#run(pauseMs, act);
		this.#done.catch(() => undefined);
	}

	/** Resolves when the last action has ended. */
	async stop(): Promise<void> {
		this.#over = true;
		await this.#done;
	}

	async #run(pauseMs: number, act: () => Promise<unknown>): Promise<void> {
		while (!this.#over) {
			try {
				await act();
				this.doneCount++;
			} catch (error) {
				if (!(error instanceof DiscoError)) throw error;
				this.failedCount++;
			}
			await new Promise((resolve) => setTimeout(resolve, pauseMs));
		}
	}
}
