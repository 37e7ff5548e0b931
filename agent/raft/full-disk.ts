import type { Clock } from "../../lib/env/index.ts";
import { type DiscoError, errorCode } from "../../lib/errors.ts";
import { diskFull, logClosed } from "./log-errors.ts";

/** The delay before a write is retried. */
const retryMs = 1_000;

/** The error codes for a full disk and an exceeded quota. */
const fullCodes: ReadonlySet<string> = new Set(["ENOSPC", "EDQUOT"]);

interface FullDiskOptions {
	readonly clock: Clock;
	readonly dir: string;
	/** Called after each failed attempt with the number of failures so far, and with 0 when writes succeed again. */
	readonly onAttempt: (failedCount: number) => void;
}

/** Retries writes that fail because the disk is full, until there is space. */
export class FullDisk {
	readonly #options: FullDiskOptions;
	#writeError: DiscoError | undefined;
	/** Ends the current pause between two attempts early. */
	#endPause: () => void = () => undefined;
	#stopped = false;

	constructor(options: FullDiskOptions) {
		this.#options = options;
	}

	/** The error that new proposals fail with while the disk is full. */
	get writeError(): DiscoError | undefined {
		return this.#writeError;
	}

	/**
	 * Runs `write`, which must be safe to retry, until it succeeds. Rethrows errors other than a full disk, and fails
	 * with `LOG_CLOSED` after `stop`.
	 */
	async write(write: () => Promise<void>): Promise<void> {
		const { dir, onAttempt } = this.#options;

		for (let failedCount = 1; ; failedCount++) {
			try {
				await write();
				break;
			} catch (error) {
				if (!fullCodes.has(errorCode(error) ?? "")) throw error;
				this.#writeError = diskFull(dir, error);
				onAttempt(failedCount);
			}

			await this.#pause();
			if (this.#stopped) throw logClosed();
		}

		if (this.#writeError === undefined) return;
		this.#writeError = undefined;
		onAttempt(0);
	}

	/** Stops waiting for disk space. */
	stop(): void {
		this.#stopped = true;
		this.#endPause();
	}

	#pause(): Promise<void> {
		return new Promise((resolve) => {
			const timer = this.#options.clock.after(retryMs, resolve);
			this.#endPause = () => {
				timer.cancel();
				resolve();
			};
		});
	}
}
