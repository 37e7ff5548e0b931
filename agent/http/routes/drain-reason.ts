import { tryParseDurationMs } from "../../../lib/duration.ts";
import { formatDrain } from "../../../protocol/api/index.ts";
import { badRequest } from "../handler/failures.ts";
import type { ApiRequest, Context } from "../handler/route.ts";

/** How long an instance drains if the request does not specify a duration. */
const drainDefaultMs = 10_000;
const drainMaxMs = 24 * 3_600_000;

/**
 * Returns the maintenance reason that marks an instance as draining. It contains the deadline (now plus `?for`), which
 * proxies parse to learn how long open connections may remain.
 */
export function drainReason({ query }: ApiRequest, { clock }: Context): string {
	const text = query.first("for") ?? "";
	const durationMs = text === "" ? drainDefaultMs : tryParseDurationMs(text);
	if (durationMs === undefined || durationMs < 0 || durationMs > drainMaxMs) {
		throw badRequest(
			`Invalid value for ?for: ${JSON.stringify(text)}; expected a duration of at most 24h, such as 10s`,
		);
	}
	return formatDrain({ untilMs: clock.nowMs() + durationMs, isRequested: true });
}
