import type { Logger } from "../../lib/log/index.ts";
import { type Command, toInvocation } from "../../lib/process/command.ts";
import { logEvents } from "../../protocol/tools/log-events.ts";

/** If more files than this were written, they are summarized on one line. */
const filesMax = 10;

/** Logs which files were written. */
export function logRendered(log: Logger, destinations: readonly string[]): void {
	if (destinations.length <= filesMax)
		for (const destination of destinations) log.info(`${logEvents.rendered} ${destination}`);
	else log.info(`${logEvents.rendered} ${destinations.length} files, including ${destinations[0]}`);
}

/** Formats a command for the log. */
export function formatCommand(command: Command): string {
	return toInvocation(command).displayText;
}
