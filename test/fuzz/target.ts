import type { Steps } from "../../lib/async/steps.ts";

export type NextPass = (ended?: "withLongOutput") => void;

/** A parser that is tested with random input: by `npm run fuzz`, and with fewer inputs by `targets.test.ts`. */
export interface Target {
	/** Real inputs, from which the others are derived. */
	samples(): Iterable<string | Uint8Array>;
	/**
	 * Parses an input, and throws for every result that is a bug. Errors that the parser is supposed to report must be
	 * caught with `catchExpected`.
	 *
	 * `nextPass` restarts the timer. Call it only between steps that disco never runs in the same turn of the event loop:
	 * two parsers for different requests or files, or a parser and the comparison with its reference. With
	 * `withLongOutput`, the pass that just ended is not counted, because the input asked for a lot of output.
	 */
	run(input: Buffer, nextPass: NextPass): unknown;
	/** Size of the largest inputs that are tried. */
	readonly bytesMax: number;
	/**
	 * Set for parsers that the agent does not use. They may block for a time proportional to the input size, while the
	 * others must finish each pass within 250 ms.
	 */
	readonly linear?: { readonly msPerKiB: number };
}

/**
 * Calls `parse` and returns its result. Returns undefined if it throws an error that `isExpected` accepts, which is how
 * a parser rejects input.
 */
export function catchExpected<Value>(parse: () => Value, isExpected: (error: Error) => boolean): Value | undefined {
	try {
		return parse();
	} catch (error) {
		if (error instanceof Error && isExpected(error)) return undefined;
		throw error;
	}
}

/** Accepts errors with one of these codes. */
export function withCode(...codes: readonly string[]): (error: Error) => boolean {
	return (error) => codes.includes((error as { readonly code?: string }).code ?? "");
}

/**
 * Holds the running steps, as `inSlices` does. The garbage collector marks their data incrementally only if it is
 * reachable from the heap. Data that only the stack refers to would be marked in one long pause.
 */
const running = new Set<Steps<unknown>>();

/** Runs steps with the pauses that disco makes between them. */
export function inPasses<Result>(steps: Steps<Result>, nextPass: () => void): Result {
	running.add(steps);
	try {
		for (;;) {
			const step = steps.next();
			if (step.done === true) return step.value;
			nextPass();
		}
	} finally {
		running.delete(steps);
	}
}
