import { existsSync } from "node:fs";
import { unlink, writeFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { errorCode, errorMessage } from "../errors.ts";

/**
 * An empty file `.NAME.pending` next to a written file. It exists from before a change until the command for that change has succeeded, so that
 * the next run of the tool knows that the command is still due.
 */
export class PendingMark {
	readonly #path: string;
	readonly #warn: (message: string) => void;
	#hasWarned = false;

	constructor(file: string, warn: (message: string) => void) {
		this.#path = join(dirname(file), `.${basename(file)}.pending`);
		this.#warn = warn;
	}

	exists(): boolean {
		return existsSync(this.#path);
	}

	/** Creates the mark. A failure only causes a warning, because it must not hold back the change. */
	async set(): Promise<void> {
		try {
			await writeFile(this.#path, "", { flag: "wx" });
		} catch (error) {
			if (errorCode(error) !== "EEXIST") this.#warnOnce(error, "a failed command is not retried after a restart");
		}
	}

	async clear(): Promise<void> {
		if (!this.exists()) return;
		await unlink(this.#path).catch((error) => this.#warnOnce(error, "the command runs again after a restart"));
	}

	#warnOnce(error: unknown, consequence: string): void {
		if (!this.#hasWarned) this.#warn(`${consequence}: ${errorMessage(error)}`);
		this.#hasWarned = true;
	}
}
