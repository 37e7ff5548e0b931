import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";

/**
 * Runs something that no caller waits for (the reaction to an event, a timer, a listener). An error is logged with `what` and
 * ends only this run, not the program.
 */
export function guarded(logger: Logger, what: string, run: () => Promise<void> | void): void {
	const report = (error: unknown) => logger.error(`${what} failed: ${errorMessage(error)}`);
	try {
		Promise.resolve(run()).catch(report);
	} catch (error) {
		report(error);
	}
}
