import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";

/**
 * Returns a function that runs one attempt to send data to the destination `to`, and logs the outcome instead of
 * throwing. It logs a failure only once until sending works again, and ignores aborted attempts.
 */
export function createFailureReporter(kind: "metrics" | "traces", to: string, logger: Logger) {
	let hasFailed = false;

	return async (signal: AbortSignal, send: () => Promise<void>): Promise<void> => {
		try {
			await send();
			if (hasFailed) logger.info(`sending ${kind} works again`, { to });
			hasFailed = false;
		} catch (error) {
			if (signal.aborted) return;
			if (!hasFailed) logger.warn(`failed to send ${kind}`, { to, error: errorMessage(error) });
			hasFailed = true;
		}
	};
}
