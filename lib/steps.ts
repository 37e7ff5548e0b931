/**
 * Work that can be interrupted: it yields where other tasks may have a turn, and returns its result. `inSlices` (lib/node) runs it with
 * pauses that depend on real time. Steps that the simulator runs must therefore not yield for small inputs.
 */
export type Steps<Result> = Generator<undefined, Result, undefined>;

/** Runs all steps without a pause, and returns their result. */
export function withoutPause<Result>(steps: Steps<Result>): Result {
	for (;;) {
		const step = steps.next();
		if (step.done === true) return step.value;
	}
}

/** Returns a function whose callers share the work of the steps: each continues where another one has paused, and all get the same result or error. */
export function sharedSteps<Result>(steps: Steps<Result>): () => Steps<Result> {
	let outcome: (() => Result) | undefined;
	function proceed(): void {
		try {
			const step = steps.next();
			if (step.done === true) outcome = () => step.value;
		} catch (error) {
			outcome = () => {
				throw error;
			};
		}
	}
	return function* () {
		for (;;) {
			if (outcome === undefined) proceed();
			if (outcome !== undefined) return outcome();
			yield;
		}
	};
}
