import { appendFile, mkdir, readdir, rename, stat, unlink } from "node:fs/promises";
import { basename, dirname, extname, join } from "node:path";
import { type Clock, pause } from "../../../lib/env/index.ts";
import { errorMessage } from "../../../lib/errors.ts";
import { type Logger, rotatedFileName, rotatedFileNames } from "../../../lib/log/index.ts";
import type { AuditFileConfig } from "../../config/index.ts";

/**
 * The maximum total size of the queued lines. Additional lines are dropped, and their number is recorded in the log.
 */
const queuedBytesMax = 8 * 1024 * 1024;
const retryMs = 1_000;

export interface AuditFile {
	/** Adds a line without waiting for the disk. */
	write(line: string): void;
	/** Resolves once all queued lines have been written, or writing them has failed. */
	close(): Promise<void>;
}

/**
 * Opens the audit log. The newest lines are always in the file with the configured name. The file is reopened for each
 * batch of lines, so that other programs can move it. While writes fail, lines are queued in memory.
 */
export function openAuditFile(
	config: AuditFileConfig,
	{ clock, logger }: { readonly clock: Clock; readonly logger: Logger },
): AuditFile {
	const { path, mode } = config;
	const dir = dirname(path);
	const extension = extname(path) || ".json";
	const stem = basename(path, extname(path));

	let queue: string[] = [];
	let queuedBytes = 0;
	let lostCount = 0;
	let hasFailed = false;
	let isClosing = false;
	let writing: Promise<void> | undefined;

	/** Renames the current file if it is too old or too large, and deletes rotated files beyond `filesMax`. */
	async function rotate(): Promise<void> {
		const file = await stat(path).catch(() => undefined);
		if (file === undefined || file.size === 0) return;

		const isOld = file.birthtimeMs > 0 && clock.nowMs() - file.birthtimeMs >= config.ageMsMax;
		const isFull = config.sizeBytesMax !== 0 && file.size >= config.sizeBytesMax;
		if (!isOld && !isFull) return;

		const names = new Set(await readdir(dir));
		const nowMs = clock.nowMs();
		// Several rotations in the same millisecond are told apart by a counter. Choose one that sorts after all existing
		// names from this millisecond. The first unused counter would not do, because older files may have been deleted.
		const newest =
			rotatedFileNames([...names], stem, extension).findLast((each) => each.startsWith(`${stem}-${nowMs}`)) ?? "";
		let count = 0;
		while (rotatedFileName(stem, extension, nowMs, count) <= newest) count++;
		const name = rotatedFileName(stem, extension, nowMs, count);
		await rename(path, join(dir, name));

		// A `filesMax` of 0 keeps all rotated files, and a negative value keeps none.
		if (config.filesMax === 0) return;
		const old = rotatedFileNames([...names, name], stem, extension);
		const surplus = Math.max(0, old.length - Math.max(0, config.filesMax));
		for (const each of old.slice(0, surplus)) await unlink(join(dir, each));
	}

	async function flushQueue(): Promise<void> {
		while (queue.length + lostCount > 0) {
			const lines = queue;
			const bytes = queuedBytes;
			const lost = lostCount;
			queue = [];

			try {
				// The previous attempt may have failed because the directory was deleted.
				if (hasFailed) await mkdir(dir, { recursive: true, mode: 0o700 });
				await rotate();
				await appendFile(path, lines.join("") + (lost === 0 ? "" : formatLostLine(clock, lost)), { mode });
				queuedBytes -= bytes;
				lostCount -= lost;
				hasFailed = false;
			} catch (error) {
				queue = [...lines, ...queue];
				if (!hasFailed)
					logger.error(
						`failed to write the audit log ${path}: ${errorMessage(error)}; queuing lines until writing succeeds`,
					);
				hasFailed = true;
				if (isClosing) return;
				await pause(retryMs, clock);
			}
		}
	}

	return {
		write(line) {
			if (queuedBytes + line.length > queuedBytesMax) {
				lostCount++;
				return;
			}

			queue.push(line);
			queuedBytes += line.length;
			writing ??= flushQueue().finally(() => {
				writing = undefined;
			});
		},

		async close() {
			isClosing = true;
			await writing;
		},
	};
}

/** Formats the audit event that records how many lines were dropped. */
function formatLostLine(clock: Clock, count: number): string {
	const time = new Date(clock.nowMs()).toISOString();
	return `${JSON.stringify({ created_at: time, event_type: "lost", payload: { count } })}\n`;
}
