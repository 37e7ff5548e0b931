import { createInterface } from "node:readline";
import type { Readable } from "node:stream";
import { DiscoError } from "../lib/errors.ts";
import { type LogLevel, logLevels, parseLogLevel } from "../lib/log/index.ts";
import type { Environment } from "./child.ts";

const routeLinesMax = 20;

/** Returns the log level for all programs. Error: `OPTION_INVALID`. */
export function edgeLogLevel(env: Environment): LogLevel {
	const text = env["DISCO_LOG_LEVEL"]?.trim() || "warn";
	const level = parseLogLevel(text);
	if (level !== undefined) return level;
	throw new DiscoError(
		"OPTION_INVALID",
		`DISCO_LOG_LEVEL: invalid level "${text}"; expected one of ${logLevels.join(", ")}`,
	);
}

/** Returns whether routine messages should be left out at this log level. */
export function isQuiet(level: LogLevel): boolean {
	return level === "warn" || level === "error";
}

const routineLinePatterns = [
	/^\[NOTICE\]/,
	/^\[WARNING\].* : (?:Proxy \S+ stopped|Exiting Master|All workers exited|\w+ worker .* code 0 )/,
	/^\[WARNING\].* : Server \S+ (?:is UP\/READY|is going DOWN for maintenance|enters drain state)/,
	/^\[WARNING\].* Proxy 'web': no SSL certificate specified/,
];

/**
 * Copies HAProxy's log to standard error, omitting the routine lines of a start, change, reload or stop. HAProxy's own
 * -q option is not used, because it would hide errors too.
 */
export function forwardHaproxyLog(input: Readable | null): void {
	if (input === null) return;
	createInterface({ input }).on("line", (line) => {
		if (!routineLinePatterns.some((pattern) => pattern.test(line))) process.stderr.write(`${line}\n`);
	});
}

/** Returns the log lines for new routes. The first batch ends with a hint about which command to run next. */
export function formatRoutesLog(lines: readonly string[], isFirst: boolean): readonly string[] {
	// Replace control characters, because the names come from container labels.
	const output = lines.slice(0, routeLinesMax).map((line) => line.replace(/\p{C}/gu, "?"));
	if (lines.length > output.length) output.push(`and ${lines.length - output.length} more routes`);
	if (lines.length === 0) output.push("no routes yet; start a container with -e SERVICE_<port>_ROUTE=<domain>");
	return isFirst ? [...output, "next: docker exec disco disco routes"] : output;
}
