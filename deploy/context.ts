import { Backoff } from "../lib/async/backoff.ts";
import type { Clock } from "../lib/env/index.ts";
import type { Output } from "./output.ts";

/** The basic dependencies and settings that every step of a deployment needs. */
export interface Context {
	readonly clock: Clock;
	readonly output: Output;
	/** Aborted by Ctrl-C. The rollback that follows uses a separate signal (see `withoutAbortSignal`). */
	readonly signal: AbortSignal;
	/** How long a container may take to become ready. */
	readonly readyMs: number;
	/** The same, for a container that seems to be converting its data, or that a rollback has restored. */
	readonly conversionMs: number;
}

/**
 * Drives a polling loop. Yields the elapsed milliseconds immediately, and again after each pause, until the caller
 * leaves the loop. Throws if Ctrl-C is pressed. The pauses start short and double up to `maxMs`, because most waits,
 * such as for draining, end almost immediately.
 */
export async function* pollTicks({ clock, signal }: Context, maxMs = 200): AsyncGenerator<number, never> {
	const startMs = clock.monotonicMs();
	const backoff = new Backoff({ firstMs: 25, maxMs });
	for (;;) {
		signal.throwIfAborted();
		yield clock.monotonicMs() - startMs;
		await backoff.wait(clock, signal);
	}
}

/** Returns a copy of the context whose signal is never aborted, for steps that Ctrl-C must not cut short. */
export function withoutAbortSignal<AnyContext extends Context>(context: AnyContext): AnyContext {
	return { ...context, signal: new AbortController().signal };
}
