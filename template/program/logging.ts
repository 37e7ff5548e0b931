import { appendFileSync, readdirSync, rmSync, statSync } from "node:fs";
import { basename, dirname, extname, join } from "node:path";
import { errorMessage } from "../../lib/errors.ts";
import { createLogger, type Logger } from "../../lib/log/index.ts";
import { openSyslog } from "../../lib/log/syslog.ts";
import { nodeClock } from "../../lib/node/index.ts";
import type { LogFileConfig, RuntimeConfig } from "../config/index.ts";

/** Creates the program's log, which writes to standard error, and to the log file and syslog if they are configured. */
export function createProgramLog(config: RuntimeConfig): Logger {
	const options = { level: config.logLevel, format: config.logFormat, clock: nodeClock };
	const stderrLogger = createLogger({ ...options, write: (line) => void process.stderr.write(line) });
	const writeToFile = config.logFile === undefined ? undefined : createLogFile(config.logFile, stderrLogger);
	const syslog = config.syslog && openSyslog(config.syslog.facility, stderrLogger.warn, config.syslog.name);

	return createLogger({
		...options,
		write: (line) => {
			process.stderr.write(line);
			writeToFile?.(line);
			syslog?.write(line);
		},
	});
}

/**
 * Returns a function that appends a line to the log file, which is named `NAME-TIMESTAMP.EXT`. When the size or age
 * limit is reached, it starts a new file and removes old ones.
 *
 * Only the first of several consecutive errors is reported to `logger`. Errors are not fatal, because the lines also go
 * to standard error.
 */
function createLogFile(config: LogFileConfig, logger: Logger): (line: string) => void {
	const dir = dirname(config.path);
	const extension = extname(config.path);
	const stem = basename(config.path, extension);
	let current: { readonly path: string; readonly createdAtMs: number; bytes: number } | undefined;
	let isFailing = false;

	const startNewFile = () => {
		const nowMs = nodeClock.nowMs();
		const path = join(dir, `${stem}-${nowMs}${extension === "" ? ".log" : extension}`);
		removeOldFiles(dir, stem, extension, config.maxFiles);
		return { path, createdAtMs: nowMs, bytes: fileSize(path) };
	};

	return (line) => {
		try {
			const isFull = config.rotateBytes > 0 && (current?.bytes ?? 0) >= config.rotateBytes;
			const isOld = config.rotateMs > 0 && nodeClock.nowMs() - (current?.createdAtMs ?? 0) >= config.rotateMs;
			if (current === undefined || isFull || isOld) current = startNewFile();

			appendFileSync(current.path, line, { mode: 0o640 });
			current.bytes += Buffer.byteLength(line);
			isFailing = false;
		} catch (error) {
			if (!isFailing) logger.error(`failed to write the log file ${config.path}: ${errorMessage(error)}`);
			isFailing = true;
			current = undefined;
		}
	};
}

/** Removes all but the newest `maxFiles` log files. 0 keeps all files, and a negative number keeps none. */
function removeOldFiles(dir: string, stem: string, extension: string, maxFiles: number): void {
	if (maxFiles === 0) return;

	const logFiles = readdirSync(dir)
		.filter((name) => name.startsWith(`${stem}-`) && (extension === "" || name.endsWith(extension)))
		.sort();
	const excess = maxFiles < 0 ? logFiles.length : Math.max(0, logFiles.length - maxFiles);
	for (const name of logFiles.slice(0, excess)) rmSync(join(dir, name), { force: true });
}

function fileSize(path: string): number {
	return statSync(path, { throwIfNoEntry: false })?.size ?? 0;
}
