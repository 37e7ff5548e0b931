import type { Problem } from "../../../lib/api/index.ts";
import { BoundedMap } from "../../../lib/collections/bounded-map.ts";
import type { Clock } from "../../../lib/env/index.ts";

/**
 * A problem that has not appeared in a verdict for this long may have ended in the meantime. This is longer than the
 * polling interval of a hidden web UI tab.
 */
const keptMs = 150_000;
const problemsMax = 20_000;

/**
 * Returns a function that dates each problem to when it first appeared in a verdict, unless its own time is earlier.
 * `isComplete` means that the list contains all current problems, so any others have ended.
 */
export function trackFirstSeen(
	clock: Clock,
): (problems: readonly Problem[], isComplete: boolean) => readonly Problem[] {
	const create = () =>
		new BoundedMap<string, { readonly since: string; readonly atMs: number }>({ entriesMax: problemsMax });
	let seen = create();

	return (problems, isComplete) => {
		const [before, atMs] = [seen, clock.monotonicMs()];
		if (isComplete) seen = create();

		return problems.map((problem) => {
			const key = `${problem.Code} ${problem.Subject.Kind} ${problem.Subject.Name}`;
			const known = before.peek(key);
			const isEarlier = known !== undefined && atMs - known.atMs < keptMs && known.since < problem.Since;
			const since = isEarlier ? known.since : problem.Since;

			seen.set(key, { since, atMs });
			return { ...problem, Since: since };
		});
	};
}
