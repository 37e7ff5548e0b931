import { BoundedMap } from "../lib/collections/bounded-map.ts";
import type { Clock } from "../lib/env/index.ts";
import type { Problem } from "../protocol/api/index.ts";

/**
 * A problem's start time is forgotten if the problem has not appeared in the status for this long, because it may have
 * ended in the meantime. This is longer than the polling interval of a hidden web UI tab, so that such a tab keeps the
 * start times.
 */
const forgetAfterMs = 150_000;
const problemsMax = 20_000;

/**
 * Returns a function that sets each problem's `Since` to the earliest value that it has had in consecutive status
 * reports. Without this, a problem whose start time is unknown would always appear to be new. `isComplete` means that
 * the list contains all current problems, so any others have ended and are forgotten.
 */
export function trackFirstSeen(
	clock: Clock,
): (problems: readonly Problem[], isComplete: boolean) => readonly Problem[] {
	const create = () =>
		new BoundedMap<string, { readonly since: string; readonly atMs: number }>({ entriesMax: problemsMax });
	let seen = create();

	return (problems, isComplete) => {
		const previous = seen;
		const atMs = clock.monotonicMs();
		if (isComplete) seen = create();

		return problems.map((problem) => {
			// Two tools on one machine have the same subject. Only the advice names the job of each.
			const job = problem.Code === "tool-not-ready" ? problem.Advice : "";
			const key = `${problem.Code} ${problem.Subject.Kind} ${problem.Subject.Name} ${job}`;
			const known = previous.peek(key);
			const isEarlier = known !== undefined && atMs - known.atMs < forgetAfterMs && known.since < problem.Since;
			const since = isEarlier ? known.since : problem.Since;

			seen.set(key, { since, atMs });
			return { ...problem, Since: since };
		});
	};
}
