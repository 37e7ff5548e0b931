import { createHash } from "node:crypto";
import { existsSync, readFileSync, statSync } from "node:fs";
import { unlink, writeFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { errorCode, errorMessage } from "../errors.ts";

/**
 * A marker file, `.NAME.pending`, next to a generated file. It is created before the file changes, and removed once the
 * command that follows the change (such as a reload) has succeeded. If the tool is restarted in between, the marker
 * shows that the command still has to run.
 *
 * The marker is empty until the command starts. After that, it holds a hash of the change and the number of attempts so
 * far.
 */
export class PendingMark {
	readonly path: string;
	readonly #warn: (message: string) => void;
	#hasWarned = false;

	constructor(file: string, warn: (message: string) => void) {
		this.path = join(dirname(file), `.${basename(file)}.pending`);
		this.#warn = warn;
	}

	exists(): boolean {
		return existsSync(this.path);
	}

	/** Returns when the marker was last written, or undefined if it does not exist. */
	writtenAtMs(): number | undefined {
		return statSync(this.path, { throwIfNoEntry: false })?.mtimeMs;
	}

	/** Creates the marker unless it exists. A failure only logs a warning, because it must not block the change. */
	set(): Promise<void> {
		return this.#write("", "wx");
	}

	async clear(): Promise<void> {
		if (!this.exists()) return;
		await unlink(this.path).catch((error) => this.#warnOnce(error, "the command will run again after a restart"));
	}

	/**
	 * Returns functions that read and write the number of attempts for one change. `parts` (the command and the file's
	 * content) identify the change, so the count of any other change reads as 0.
	 */
	recordFor(parts: readonly (string | Uint8Array)[]) {
		const hash = createHash("sha256");
		for (const part of parts) hash.update(part).update("\0");
		const changeHash = hash.digest("hex");

		return {
			read: (): number => {
				const [recordedHash, attemptCount] = this.#read().trim().split(" ");
				return recordedHash === changeHash ? Number(attemptCount) || 0 : 0;
			},
			write: (attemptCount: number) => this.#write(`${changeHash} ${attemptCount}\n`, "w"),
		};
	}

	#read(): string {
		try {
			return this.exists() ? readFileSync(this.path, "utf8") : "";
		} catch (error) {
			this.#warnOnce(error, "attempts from previous runs will not be counted");
			return "";
		}
	}

	async #write(text: string, flag: "w" | "wx"): Promise<void> {
		try {
			// Keep the file private, because other users could guess a short secret from its hash.
			await writeFile(this.path, text, { flag, mode: 0o600 });
		} catch (error) {
			if (errorCode(error) !== "EEXIST") this.#warnOnce(error, "a failed command will not be retried after a restart");
		}
	}

	#warnOnce(error: unknown, consequence: string): void {
		if (!this.#hasWarned)
			this.#warn(`cannot access the .pending marker file (${errorMessage(error)}), so ${consequence}`);
		this.#hasWarned = true;
	}
}
