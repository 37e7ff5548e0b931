import { withTimeLimit, workMsMax } from "../../../lib/async/time-limit.ts";
import { DiscoError, errorCode } from "../../../lib/errors.ts";
import { quickWorkMax } from "../../../lib/text/re2.ts";

/** Thrown to abort the first, untimed attempt for an entry. */
const budgetExceeded = new Error("the entry needs a time limit");

/**
 * Limits the time that a filter spends on one entry. It counts the worst-case number of comparisons that the tests
 * need. Real data needs far fewer, so an entry with a high count is not rejected, but tested again under a time limit.
 */
export class FilterWork {
	#remaining = 0;

	/** Counts the comparisons of the next test. */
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
