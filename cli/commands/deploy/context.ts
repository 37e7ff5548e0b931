import { Backoff } from "../../../lib/async/backoff.ts";
import type { Clock } from "../../../lib/env/index.ts";
import type { Output } from "./output.ts";

export interface Context {
	readonly clock: Clock;
	readonly output: Output;
	/** Aborted by Ctrl-C. A rollback uses a separate signal. */
	readonly signal: AbortSignal;
	/** How long a container may take to listen and to pass the agent's checks. */
	readonly readyMs: number;
}

/**
 * Yields the elapsed milliseconds, immediately and after each pause, until the caller leaves the loop or Ctrl-C is
 * pressed. The pauses double up to `maxMs`, because most waits, such as for draining, end almost immediately.
 */
export async function* polls({ clock, signal }: Context, maxMs = 200): AsyncGenerator<number, never> {
	const startMs = clock.monotonicMs();
	const backoff = new Backoff({ firstMs: 25, maxMs });
	for (;;) {
		signal.throwIfAborted();
		yield clock.monotonicMs() - startMs;
		await backoff.wait(clock, signal);
	}
}

/** Returns the context for steps that Ctrl-C must not cut short. */
export function uninterrupted<Given extends Context>(context: Given): Given {
	return { ...context, signal: new AbortController().signal };
}
