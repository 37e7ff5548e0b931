import { type Steps, sharedSteps, withoutPause } from "../../lib/steps.ts";

/**
 * Lets a rendering pause inside a function that works in steps, although the helpers of Handlebars are synchronous.
 * When the slice ends, the call is interrupted. The following slices finish its steps, and then the template repeats the call and gets the result.
 */
export interface LongCalls {
	/** Returns the result of the steps, or throws the error that interrupts the template. The next call must then be the same one. */
	run<Result>(steps: Steps<Result>): Result;
	/** Begins a slice, and continues an interrupted call. Returns whether the template can continue. */
	proceed(due: () => boolean): boolean;
	/** Forgets an interrupted call, and stops pausing until the next slice begins. */
	reset(): void;
}

export function createLongCalls(interruption: () => Error): LongCalls {
	let due: (() => boolean) | undefined;
	/** The steps of the interrupted call. After their end, they return its result or throw its error again. */
	let interrupted: (() => Steps<unknown>) | undefined;

	/** Returns the last step, or undefined if the slice has ended before it. */
	function runSlice<Result>(steps: Steps<Result>): { readonly value: Result } | undefined {
		for (;;) {
			const step = steps.next();
			if (step.done === true) return step;
			if (due?.() === true) return undefined;
		}
	}

	return {
		run<Result>(steps: Steps<Result>): Result {
			const finished = interrupted;
			interrupted = undefined;
			if (finished !== undefined) return withoutPause(finished()) as Result;
			const last = runSlice(steps);
			if (last !== undefined) return last.value;
			interrupted = sharedSteps(steps);
			throw interruption();
		},
		proceed(isDue) {
			due = isDue;
			try {
				return interrupted === undefined || runSlice(interrupted()) !== undefined;
			} catch {
				// The repeated call gets this error, and reports it with its position in the template.
				return true;
			}
		},
		reset() {
			due = undefined;
			interrupted = undefined;
		},
	};
}
