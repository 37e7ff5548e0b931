import { closeSync, fstatSync, openSync, readdirSync, renameSync, statSync, unlinkSync, writeSync } from "node:fs";
import { basename, dirname, extname, join } from "node:path";
import type { RuntimeConfig } from "../../../agent/config/index.ts";
import type { Clock } from "../../../lib/env/index.ts";
import { DiscoError, errorMessage } from "../../../lib/errors.ts";
import { rotatedFileName, rotatedFileNames } from "../../../lib/log/index.ts";

type Settings = NonNullable<RuntimeConfig["log"]["file"]>;

/** A log that starts a new file when the current one is too large or too old. */
export interface LogFile {
	/** Writes a line and never throws. If several writes fail in a row, only the first failure is reported. */
	write(line: string): void;
	close(): void;
}

interface LogFileDependencies {
	readonly clock: Clock;
	readonly onProblem: (text: string) => void;
	/** Whether every file has a timestamp in its name, including the current one, as in Consul. */
	readonly compat?: boolean;
}

/** How often to check whether another program, such as logrotate, has moved the file. */
const moveCheckIntervalMs = 1_000;

interface OpenFile {
	readonly path: string;
	readonly fd: number;
	readonly inode: number;
	/** When the file was created, by the monotonic clock. */
	readonly createdAtMs: number;
	sizeBytes: number;
	moveCheckedAtMs: number;
}

/**
 * Opens the log file. The newest lines are always in the file with the configured name (`disco.log`). Older files carry
 * the time of their rotation in nanoseconds (`disco-1690000000000000000.log`), and the oldest of them are removed.
 * Fails with `LOG_FILE_UNUSABLE`.
 */
export function openLogFile(settings: Settings, { clock, onProblem, compat = false }: LogFileDependencies): LogFile {
	const dir = dirname(settings.path);
	const extension = extname(settings.path) || ".log";
	const stem = basename(settings.path, extname(settings.path));
	const plainPath = join(dir, `${stem}${extension}`);
	let current: OpenFile | undefined;
	let hasFailed = false;

	/** Returns an unused path that contains the current time. */
	function timestampedPath(): string {
		const nowMs = clock.nowMs();
		for (let count = 0; ; count++) {
			const path = join(dir, rotatedFileName(stem, extension, nowMs, count));
			if (statSync(path, { throwIfNoEntry: false }) === undefined) return path;
		}
	}

	function open(): void {
		const path = compat ? timestampedPath() : plainPath;
		const fd = openSync(path, "a", 0o640);
		if (current !== undefined) closeSync(current.fd);

		const { size, ino, birthtimeMs } = fstatSync(fd);
		// When appending to a file from an earlier run, count its age from its creation, so that restarts do not postpone
		// rotation. Some file systems do not store the creation time.
		const ageMs = size > 0 && birthtimeMs > 0 ? Math.max(0, clock.nowMs() - birthtimeMs) : 0;
		const nowMs = clock.monotonicMs();
		current = { path, fd, inode: ino, createdAtMs: nowMs - ageMs, sizeBytes: size, moveCheckedAtMs: nowMs };
		removeOldFiles();
	}

	function rotate(): void {
		if (!compat) renameSync(plainPath, timestampedPath());
		open();
	}

	/** Removes all but the newest `filesMax` rotated files. With 0, all are kept, and with a negative number, none. */
	function removeOldFiles(): void {
		if (settings.filesMax === 0) return;
		const names = rotatedFileNames(readdirSync(dir), stem, extension);
		// With `compat`, the current file also has a timestamp, so it is among these names.
		const keepCount = Math.max(0, settings.filesMax) + (compat ? 1 : 0);
		for (const name of names.slice(0, Math.max(0, names.length - keepCount))) unlinkSync(join(dir, name));
	}

	/**
	 * Returns whether another program has moved or replaced the open file. It checks at most once per
	 * `moveCheckIntervalMs`, and returns false in between.
	 */
	function wasMoved(file: OpenFile): boolean {
		const nowMs = clock.monotonicMs();
		if (nowMs - file.moveCheckedAtMs < moveCheckIntervalMs) return false;
		file.moveCheckedAtMs = nowMs;
		return statSync(file.path, { throwIfNoEntry: false })?.ino !== file.inode;
	}

	function needsRotation({ createdAtMs, sizeBytes }: OpenFile): boolean {
		const isOld = clock.monotonicMs() - createdAtMs >= settings.ageMsMax;
		const isLarge = settings.sizeBytesMax > 0 && sizeBytes >= settings.sizeBytesMax;
		return sizeBytes > 0 && (isOld || isLarge);
	}

	try {
		open();
	} catch (error) {
		throw new DiscoError(
			"LOG_FILE_UNUSABLE",
			`log_file ${settings.path} cannot be written: ${errorMessage(error)}; specify a path in an existing directory (-log-file)`,
		);
	}

	return {
		write(line) {
			if (current === undefined) return;
			try {
				if (wasMoved(current)) open();
				else if (needsRotation(current)) rotate();
				current.sizeBytes += writeSync(current.fd, line);
				hasFailed = false;
			} catch (error) {
				// A full disk must not stop the agent. Report only the first failure, to avoid one error message per log line.
				if (!hasFailed) onProblem(`log_file ${settings.path} cannot be written: ${errorMessage(error)}`);
				hasFailed = true;
			}
		},

		close() {
			if (current !== undefined) closeSync(current.fd);
			current = undefined;
		},
	};
}
