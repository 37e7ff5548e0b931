import { withTimeLimit, workMsMax } from "../../../lib/async/time-limit.ts";
import { DiscoError, errorCode } from "../../../lib/errors.ts";
import { quickWorkMax } from "../../../lib/text/re2.ts";

/** Thrown to abort the first attempt to test an entry, which runs without a time limit. */
const budgetExceeded = new Error("the entry needs a time limit");

/**
 * Limits the time that a filter spends on one entry. An entry is first tested without a timer, while the tests add up
 * how many comparisons they would need in the worst case. If that exceeds a budget, the attempt is aborted. Real data
 * needs far fewer comparisons than the worst case, so the entry is not rejected but tested again, this time under a
 * real time limit.
 */
export class FilterWork {
	#remaining = 0;

	/** Deducts the worst-case cost of the next test from the budget, and aborts the attempt if the budget is used up. */
	spend(comparisons: number): void {
		this.#remaining -= comparisons;
		if (this.#remaining < 0) throw budgetExceeded;
	}

	/** Tests one entry. Fails with `FILTER_INVALID` if the time limit is exceeded. */
	run<Entry>(test: (entry: Entry) => boolean, entry: Entry): boolean {
		this.#remaining = quickWorkMax;
		try {
			return test(entry);
		} catch (error) {
			if (error !== budgetExceeded) throw error;
		}

		this.#remaining = Number.POSITIVE_INFINITY;
		try {
			return withTimeLimit(() => test(entry));
		} catch (error) {
			if (errorCode(error) !== "WORK_TOO_LONG") throw error;
			const text = `the filter took more than ${workMsMax} ms for one entry; simplify the expression`;
			throw new DiscoError("FILTER_INVALID", text);
		}
	}
}
