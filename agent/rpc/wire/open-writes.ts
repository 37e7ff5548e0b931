/**
 * Counts the write calls in progress, so that a server can finish them before it stops. Callers cannot safely retry an
 * interrupted write.
 */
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

	/** Resolves when no write is in progress. */
	whenIdle(): Promise<void> {
		return this.#count === 0 ? Promise.resolve() : new Promise((resolve) => void this.#idleWaiters.push(resolve));
	}
}
