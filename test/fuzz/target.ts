import type { Steps } from "../../lib/async/steps.ts";

export type NextPass = (ended?: "withLongOutput") => void;

/** A parser that is tested with random input: by `npm run fuzz`, and with fewer inputs by `targets.test.ts`. */
export interface Target {
	/** Real inputs, from which the others are made. */
	samples(): Iterable<string | Uint8Array>;
	/**
	 * Parses an input, and throws for every result that is a bug. Errors that the parser is supposed to report must be caught
	 * (`refused`).
	 *
	 * `nextPass` starts the time again. Call it only between steps that disco never does in one turn of the event loop: two parsers
	 * for different requests or files, or a parser and the comparison with its reference. With `withLongOutput`, the pass that ends
	 * does not count, because the input has asked for much output.
	 */
	run(input: Buffer, nextPass: NextPass): unknown;
	/** Size of the largest inputs that are tried. */
	readonly bytesMax: number;
	/**
	 * Set for parsers that the agent does not use. They may block for a time that is proportional to the size of the input, while each
	 * pass of the others must end within 250 ms.
	 */
	readonly linear?: { readonly msPerKiB: number };
}

/**
 * Calls `parse`, and returns its result. Returns undefined if it throws an error that `isExpected` accepts, which is how a parser
 * refuses input.
 */
export function refused<Value>(parse: () => Value, isExpected: (error: Error) => boolean): Value | undefined {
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
 * The steps that are running, as in `inSlices`. The garbage collector visits their data bit by bit only if it can reach them from the heap. It
 * would visit everything that only the stack refers to in one long pause.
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
