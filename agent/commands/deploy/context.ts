import { Backoff } from "../../../lib/backoff.ts";
import type { Clock } from "../../../lib/env/index.ts";
import type { Output } from "./output.ts";

/** The pauses double, because most waits, such as that for the draining, end almost immediately. */
const pollDelay = { firstMs: 25, maxMs: 200 };

export interface Context {
	readonly clock: Clock;
	readonly output: Output;
	/** Aborted by Ctrl-C. A rollback gets another one. */
	readonly signal: AbortSignal;
	/** How long a container may need to pass the agent's checks and to listen. */
	readonly readyMs: number;
}

/** Yields the elapsed milliseconds, immediately and after each pause, until the caller leaves the loop or Ctrl-C is pressed. */
export async function* polls({ clock, signal }: Context): AsyncGenerator<number, never> {
	const startMs = clock.monotonicMs();
	const backoff = new Backoff(pollDelay);
	for (;;) {
		signal.throwIfAborted();
		yield clock.monotonicMs() - startMs;
		await backoff.wait(clock, signal);
	}
}
