import type { Clock } from "../../lib/env/index.ts";

/** Lets callers wait until the driver reaches a certain state. */
export interface Waiters {
	/** Makes all waiting callers check their condition again. Call it whenever the state has changed. */
	wake(): void;
	/** Resolves when `isReached` returns true, after `waitMs`, or when `signal` is aborted. */
	until(isReached: () => boolean, waitMs: number, signal: AbortSignal): Promise<void>;
}

export function createWaiters(clock: Clock): Waiters {
	const waiting = new Set<() => void>();

	return {
		wake() {
			for (const check of [...waiting]) check();
		},

		until(isReached, waitMs, signal) {
			if (isReached() || signal.aborted) return Promise.resolve();

			return new Promise((resolve) => {
				const done = () => {
					waiting.delete(check);
					timer.cancel();
					signal.removeEventListener("abort", done);
					resolve();
				};
				const check = () => {
					if (isReached()) done();
				};

				const timer = clock.after(waitMs, done);
				signal.addEventListener("abort", done, { once: true });
				waiting.add(check);
			});
		},
	};
}
