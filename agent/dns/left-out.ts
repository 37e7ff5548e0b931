import { BoundedMap } from "../../lib/collections/bounded-map.ts";
import type { Logger } from "../../lib/log/index.ts";

/** Called for each instance or node that has to be left out of an answer, with the reason. */
export type ReportLeftOut = (what: string, reason: string) => void;

/** Maximum number of remembered reports. Beyond it, the oldest is evicted and may be logged again. */
const reportsMax = 1000;

/** Logs each report once, because the same instance is left out of every answer. */
export function createLeftOutLog(logger: Logger): ReportLeftOut {
	const reported = new BoundedMap<string, true>({ entriesMax: reportsMax });
	return (what, reason) => {
		const key = `${what}\0${reason}`;
		if (reported.has(key)) return;
		reported.set(key, true);
		logger.warn("an entry was left out of DNS answers", { entry: what, reason });
	};
}
