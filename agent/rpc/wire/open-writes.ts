/** Counts the calls in progress that cannot be retried safely, so that a server can finish them before it stops. */
export class OpenWrites {
	#count = 0;
	#idleWaiters: (() => void)[] = [];

	begin(): void {
		this.#count++;
	}

	end(): void {
		this.#count--;
		if (this.#count === 0) for (const resolve of this.#idleWaiters.splice(0)) resolve();
	}

	/** Resolves when no such call is in progress. */
	none(): Promise<void> {
		return this.#count === 0 ? Promise.resolve() : new Promise((resolve) => void this.#idleWaiters.push(resolve));
	}
}
