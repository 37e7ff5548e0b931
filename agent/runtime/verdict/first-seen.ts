import type { Problem } from "../../../lib/api/index.ts";
import { BoundedMap } from "../../../lib/collections/bounded-map.ts";
import type { Clock } from "../../../lib/env/index.ts";

/** A problem that no verdict has had for this long may have ended meanwhile. It exceeds the pause of a hidden tab of the web UI. */
const keptMs = 150_000;
const problemsMax = 20_000;

/**
 * Returns a function that gives each problem the time at which a verdict first had it, unless its own time is earlier. `isWhole` says that the
 * list has all problems, so that the others have ended.
 */
export function firstSeen(clock: Clock): (problems: readonly Problem[], isWhole: boolean) => readonly Problem[] {
	const create = () =>
		new BoundedMap<string, { readonly since: string; readonly atMs: number }>({ entriesMax: problemsMax });
	let seen = create();
	return (problems, isWhole) => {
		const [before, atMs] = [seen, clock.monotonicMs()];
		if (isWhole) seen = create();
		return problems.map((problem) => {
			const key = `${problem.Code} ${problem.Subject.Kind} ${problem.Subject.Name}`;
			const known = before.peek(key);
			const since =
				known !== undefined && atMs - known.atMs < keptMs && known.since < problem.Since ? known.since : problem.Since;
			seen.set(key, { since, atMs });
			return { ...problem, Since: since };
		});
	};
}
