import { existsSync, readFileSync } from "node:fs";
import { WrittenFiles } from "../../lib/apply/foreign-files.ts";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { resolveDestination, writeContent } from "../../lib/node/destination.ts";
import { PendingMark } from "../../lib/node/pending-mark.ts";
import { writeEmptyRecord } from "./empty-record.ts";

/** The file that `-file` specifies. Reads and writes can fail with `FILE_NOT_WRITTEN`. */
export class VariablesFile {
	readonly path: string;
	/**
	 * A marker file next to the variables file. It exists while the `-on-change` command for a change has not succeeded.
	 */
	readonly mark: PendingMark;
	/** Notices when somebody else changes the file. */
	readonly written: WrittenFiles<Uint8Array>;

	constructor(path: string, logger: Logger) {
		this.path = path;
		this.mark = new PendingMark(path, (message) => logger.warn(message));
		this.written = new WrittenFiles<Uint8Array>((bytes) => bytes, logger);
	}

	/** Returns whether the path is a device or a pipe. */
	isStream(): boolean {
		try {
			return resolveDestination(this.path).isStream;
		} catch (error) {
			throw this.#error(error);
		}
	}

	/** Returns undefined if the file does not exist, or is a device or a pipe. */
	read(): Buffer | undefined {
		try {
			const { path, isStream } = resolveDestination(this.path);
			return isStream || !existsSync(path) ? undefined : readFileSync(path);
		} catch (error) {
			throw this.#error(error);
		}
	}

	/**
	 * Writes the file. With `isPending`, it first creates the marker that records that the `-on-change` command still has
	 * to run.
	 */
	async write(content: Uint8Array, isPending = false): Promise<void> {
		try {
			const destination = resolveDestination(this.path);
			if (isPending && !destination.isStream) await this.mark.set();
			await writeContent(destination, content, { mode: 0o600 });
			await this.written.record(this.path, content, destination);
		} catch (error) {
			throw this.#error(error);
		}
	}

	/** Records beside the file which required sources have no keys. */
	recordEmptySources(ids: readonly string[]): Promise<void> {
		return writeEmptyRecord(this.path, ids);
	}

	#error(cause: unknown): DiscoError {
		return new DiscoError("FILE_NOT_WRITTEN", `file ${this.path} cannot be written: ${errorMessage(cause)}`, { cause });
	}
}
