import type { RE2JS } from "re2js";
import { DiscoError } from "../../../lib/errors.ts";
import { matchingWork } from "../../../lib/re2.ts";
import { findInSteps } from "../../../lib/re2-steps.ts";
import type { Steps } from "../../../lib/steps.ts";
import { thenVerdict, type Verdict } from "../../../lib/verdicts.ts";

/** Work between two pauses, which takes up to 10 ms. One unit is the comparison of a character with an instruction of a regular expression. */
const stepWork = 100_000;
/** Maximum work of a filter for one answer. An expression of 30 instructions can look at 256 MiB with it. */
const workMax = 2 ** 33;

/** The work of starting a match. */
const startWork = 32;

/** Counts the work of a filter, and makes it pause. */
export class FilterWork {
	#done = 0;
	#pauseAt = stepWork;

	/** Runs a test that needs up to `work` units, after a pause if one is due. Fails with `FILTER_INVALID` above the limit. */
	spend<Field>(work: number, test: (field: Field) => boolean, field: Field): Verdict {
		this.#count(work);
		if (this.#done < this.#pauseAt) return test(field);
		this.#pauseAt = this.#done + Math.max(0, stepWork - work);
		return afterPause(test, field);
	}

	/** Returns whether a regular expression matches. Fails like `spend`. */
	find(pattern: RE2JS, text: string): Verdict {
		const work = startWork + matchingWork(pattern, text);
		if (work <= stepWork) return this.spend(work, (each) => pattern.matcher(each).find(), text);
		return thenVerdict(this.spend(stepWork, Boolean, true), () => this.#findLong(pattern, text));
	}

	*#findLong(pattern: RE2JS, text: string): Steps<boolean> {
		const steps = findInSteps(pattern, text, stepWork);
		for (;;) {
			const step = steps.next();
			if (step.done === true) return step.value;
			this.#count(stepWork);
			yield;
		}
	}

	#count(work: number): void {
		this.#done += work;
		if (this.#done <= workMax) return;
		const advice = "shorten the expression, or ask for fewer entries";
		throw new DiscoError("FILTER_INVALID", `the filter needs more than ${workMax} comparisons; ${advice}`);
	}
}

function* afterPause<Field>(test: (field: Field) => boolean, field: Field): Steps<boolean> {
	yield;
	return test(field);
}
