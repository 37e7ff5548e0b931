import { readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { bytesOfText, bytesToText } from "../gotmpl/index.ts";

/** Returns the text of a regular file, or undefined if it cannot be read. A write reports why, if that is a problem. */
export function readRegularFile(path: string, log: Logger): string | undefined {
	try {
		return statSync(path, { throwIfNoEntry: false })?.isFile() ? bytesToText(readFileSync(path)) : undefined;
	} catch (error) {
		log.debug(`${path}: ${errorMessage(error)}`);
		return undefined;
	}
}

/** A structure of the file, and the processes that have loaded it. */
export interface LoadedStructure {
	readonly pids: readonly number[];
	readonly structure: string;
}

/**
 * The file `.NAME.reload`, which exists while HAProxy has not loaded the file next to it. It holds process IDs
 * and then their structure, so that they keep following their own services after a restart of disco-template.
 * It is not synced, because a power cut also ends those processes.
 */
export class LoadedMark {
	readonly #path: string;
	readonly #log: Logger;
	#exists = false;

	constructor(file: string, log: Logger) {
		this.#path = join(dirname(file), `.${basename(file)}.reload`);
		this.#log = log;
	}

	read(): LoadedStructure | undefined {
		const text = readRegularFile(this.#path, this.#log);
		if (text === undefined) return undefined;

		this.#exists = true;
		const [firstLine = ""] = text.split("\n", 1);
		return { pids: firstLine.split(" ").map(Number), structure: text.slice(firstLine.length + 1) };
	}

	/** Writes the mark, or removes it. Only its owner can read it, because the structure can contain secrets. */
	set(loaded: LoadedStructure | undefined): void {
		try {
			if (this.#exists) rmSync(this.#path, { force: true });
			this.#exists = loaded !== undefined;
			if (loaded === undefined) return;
			writeFileSync(this.#path, bytesOfText(`${loaded.pids.join(" ")}\n${loaded.structure}`), {
				mode: 0o600,
				flag: "wx",
			});
		} catch (error) {
			this.#log.warn(`failed to record which file HAProxy has loaded: ${errorMessage(error)}`);
		}
	}
}
