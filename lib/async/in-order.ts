/** Runs tasks one at a time, in the order in which they were submitted. */
export class InOrder {
	/** Resolves when the most recently submitted task has finished, whether or not it failed. */
	#last: Promise<void> = Promise.resolve();

	/** Returns the task's result. A task that fails rejects only its own promise, and the next one still runs. */
	run<Result>(task: () => Result | Promise<Result>): Promise<Result> {
		const result = this.#last.then(task);
		this.#last = result.then(ignore, ignore);
		return result;
	}

	/** Resolves when all tasks submitted so far have finished. Never rejects. */
	idle(): Promise<void> {
		return this.#last;
	}
}

function ignore(): void {}
