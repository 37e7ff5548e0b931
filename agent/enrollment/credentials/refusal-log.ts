import { BoundedMap } from "../../../lib/collections/bounded-map.ts";
import type { Clock } from "../../../lib/env/index.ts";
import type { Logger } from "../../../lib/log/index.ts";
import { ClientRates } from "../../util/client-rates.ts";

/** Rejections with the same address and reason are logged at most once per this interval. */
const repeatIntervalMs = 600_000;
const linesPerSecondMax = 10;
/** The maximum number of address and reason pairs to remember. The oldest is forgotten first. */
const rememberedMax = 1_000;
const reasonLengthMax = 200;

/**
 * Returns a function that logs rejected join requests. Anyone can send any number of them, so the log is rate-limited:
 * repeated rejections are only counted, and the count is included in the next line for the same address and reason.
 */
export function createRejectionLog(clock: Clock, logger: Logger): (from: string, why: string) => void {
	const logged = new BoundedMap<string, { readonly loggedMs: number; repeated: number }>({ entriesMax: rememberedMax });
	const rate = new ClientRates(clock);

	return (from, reason) => {
		// Truncate the reason, because it may quote part of the request.
		const why = reason.slice(0, reasonLengthMax);
		const key = `${from} ${why}`;

		const nowMs = clock.monotonicMs();
		const previous = logged.peek(key);
		if (previous !== undefined && nowMs - previous.loggedMs < repeatIntervalMs) {
			previous.repeated++;
			return;
		}

		if (!rate.tryAcquire("all", linesPerSecondMax)) return;
		logged.set(key, { loggedMs: nowMs, repeated: 0 });
		const repeated = previous?.repeated ?? 0;
		logger.warn("did not admit an agent", { from, why, ...(repeated === 0 ? {} : { "more-before": repeated }) });
	};
}
