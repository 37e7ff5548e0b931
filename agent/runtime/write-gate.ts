/** Lets writes run concurrently, except while one action needs a state that no other write is about to change. */
export class WriteGate {
	#runningCount = 0;
	#onIdle: (() => void) | undefined;
	/** Set while an action runs alone or waits to. It resolves when that action has ended. */
	#closed: Promise<unknown> | undefined;

	async shared<Result>(write: () => Promise<Result>): Promise<Result> {
		while (this.#closed !== undefined) await this.#closed;

		this.#runningCount++;
		try {
			return await write();
		} finally {
			if (--this.#runningCount === 0) this.#onIdle?.();
		}
	}

	/** Runs `action` when the writes under way have ended. New writes wait until it has ended too. */
	async alone<Result>(action: () => Promise<Result>): Promise<Result> {
		while (this.#closed !== undefined) await this.#closed;

		const idle = new Promise<void>((resolve) => {
			if (this.#runningCount === 0) resolve();
			else this.#onIdle = resolve;
		});
		const result = idle.then(action).finally(() => {
			this.#onIdle = undefined;
			this.#closed = undefined;
		});

		this.#closed = Promise.allSettled([result]);
		return result;
	}
}
