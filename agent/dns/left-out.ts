import { BoundedMap } from "../../lib/collections/bounded-map.ts";
import type { Logger } from "../../lib/log/index.ts";

/** Called for each instance or node that has to be left out of an answer. `what` describes it, as in `node "a"`. */
export type ReportLeftOut = (what: string, reason: string) => void;

/** Maximum number of remembered reports. Beyond it, the oldest is evicted and may be logged again. */
const reportsMax = 1000;

/**
 * Returns a function that logs each omitted instance or node only once per reason, because it would otherwise be logged
 * for every query.
 */
export function createLeftOutLog(logger: Logger): ReportLeftOut {
	const reported = new BoundedMap<string, true>({ entriesMax: reportsMax });
	return (what, reason) => {
		const key = `${what}\0${reason}`;
		if (reported.has(key)) return;
		reported.set(key, true);
		logger.warn("an entry was left out of DNS answers", { entry: what, reason });
	};
}
