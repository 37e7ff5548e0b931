import { DiscoError, errorMessage } from "../../lib/errors.ts";
import { runCommand } from "../../lib/process/run-command.ts";
import { type LimitsConfig, withSource } from "../config/index.ts";
import { countMatches, loadRegex } from "../functions/index.ts";
import { bytesOfText } from "../gotmpl/index.ts";

/** A new file that has not replaced its destination yet. */
export interface Candidate {
	readonly destination: string;
	/** The path of the temporary file that holds the new content. */
	readonly temporary: string;
	/** Its content as text (`bytesToText`). */
	readonly text: string;
}

/**
 * Checks that a file is large enough, matches each pattern often enough, and passes the check command.
 *
 * Error: `CHECK_FAILED`. Its message names the destination, the limit and the actual value, and includes the command's
 * output.
 */
export async function checkLimits(
	candidate: Candidate,
	limits: LimitsConfig,
	variables: () => Readonly<Record<string, string>>,
): Promise<void> {
	const { destination, temporary, text } = candidate;
	const reject = (reason: string, cause?: unknown): never => {
		throw new DiscoError("CHECK_FAILED", `${destination}: ${reason}; keeping the old file`, { cause });
	};

	const sizeBytes = limits.minBytes > 0 ? bytesOfText(text).length : 0;
	if (sizeBytes < limits.minBytes)
		reject(`the new file is ${sizeBytes} bytes long, but min_bytes is ${limits.minBytes}`);

	if (limits.minMatches.length > 0) await loadRegex();
	for (const { pattern, count } of limits.minMatches) {
		const found = await countMatches(pattern, text, count, () => new Promise((resolve) => setImmediate(resolve)));
		if (found < count) reject(`"${pattern}" matches ${found} times, but min_matches is ${count}`);
	}

	if (limits.check === undefined) return;
	// Substitute the path of the temporary file into the check command.
	const command = withSource(limits.check, temporary);
	const environment = variables();
	await runCommand(command, { environment, timeoutMs: limits.checkTimeoutMs, capture: true }).catch((error: unknown) =>
		reject(`check: ${errorMessage(error)}`, error),
	);
}
