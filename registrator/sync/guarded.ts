import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";

/**
 * Runs a task that no caller awaits, such as an event handler, a timer or a listener. If it fails, the error is logged
 * as "DESCRIPTION failed: ...", and the program keeps running.
 */
export function runAndLogErrors(logger: Logger, description: string, run: () => Promise<void> | void): void {
	const report = (error: unknown) => logger.error(`${description} failed: ${errorMessage(error)}`);
	try {
		Promise.resolve(run()).catch(report);
	} catch (error) {
		report(error);
	}
}
