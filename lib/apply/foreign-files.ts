import { type BigIntStats, statSync } from "node:fs";
import { readFile, stat } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { errorCode, errorMessage } from "../errors.ts";
import type { Logger } from "../log/index.ts";
import { writeFileAtomic } from "../node/atomic-file.ts";
import { resolveDestination } from "../node/destination.ts";
import { followWorkingDirectory } from "../process/working-directory.ts";

/** How often a tool compares its files with what it has written. An unchanged file costs one `stat`. */
export const comparisonIntervalMs = 30_000;
/** How many comparisons in a row may find the same text replaced. Each rewrite can restart a program. */
const rewritesMax = 3;
/** After this many comparisons without a replacement, the next one is no reaction to our last command. */
const calmComparisons = 10;
/** The times that one system call sets differ by less than this. */
const sameMomentMs = 10;
/** A larger foreign file is not read. */
const foreignBytesMax = 256 * 1024 * 1024;

export interface FileAttributes {
	readonly mode: number;
	readonly uid: number;
	readonly gid: number;
}

interface Entry<Content> {
	readonly content: Content;
	readonly isStream: boolean;
	attributes: FileAttributes;
	/** Changes whenever the file does. It is empty if there is no file. */
	stamp: string;
	/** Changes when the file is written or replaced, but not with its mode or owner. */
	identity: string;
	/** Whether the file has the right text, but may have had another one since the last comparison or command. */
	wasReplaced?: boolean;
	/** How often that has been reported for this text. A program may replace its file whenever it starts. */
	replacements: number;
	/** The number of comparisons since the last replacement. */
	calm?: number;
	rewrites: number;
	/** Whether the file was found changed after a run that does not count as its editor. */
	isDisowned?: boolean;
}

export interface Comparison {
	readonly foreign: readonly string[];
	/** Whether any of the foreign files may be written again. */
	readonly mayRewrite: boolean;
	/** Whether a file has been replaced and put back, so that the program may have loaded another text meanwhile. */
	readonly wasReplaced?: boolean;
}

/** Knows the files that a tool has written, and notices when somebody else changes or deletes one. */
export class WrittenFiles<Content> {
	readonly #entries = new Map<string, Entry<Content>>();
	readonly #bytesOf: (content: Content) => Uint8Array;
	readonly #log: Logger;

	constructor(bytesOf: (content: Content) => Uint8Array, log: Logger) {
		this.#bytesOf = bytesOf;
		this.#log = log;
	}

	/** Records that the file has this content now. */
	async record(path: string, content: Content, { isStream = false } = {}): Promise<void> {
		const found = inspect(path);
		const previous = this.#entries.get(path);
		const hasCounts = previous !== undefined && previous.rewrites + previous.replacements > 0;
		const { rewrites = 0, replacements = 0 } = hasCounts && this.#isEqual(previous.content, content) ? previous : {};
		const wasReplaced = previous?.wasReplaced === true;
		if (found !== undefined)
			this.#entries.set(path, { content, isStream, ...found, rewrites, replacements, wasReplaced });
	}

	forget(path: string): void {
		this.#entries.delete(path);
	}

	/** Returns what was last written to the file, and whether somebody else has changed or deleted it since. */
	async look(path: string) {
		const entry = this.#entries.get(path);
		if (entry === undefined) return undefined;

		followWorkingDirectory();
		const isForeign = await this.#isForeign(path, entry);
		return { content: entry.content, attributes: entry.attributes, isForeign };
	}

	/** Makes the periodic comparison. It reports each replacement once. */
	async compare(paths: readonly string[]): Promise<Comparison> {
		const foreign: string[] = [];
		let mayRewrite = false;
		let wasReplaced = false;
		followWorkingDirectory();

		for (const path of paths) {
			const entry = this.#entries.get(path);
			if (entry === undefined) continue;

			if (await this.#isForeign(path, entry)) {
				foreign.push(path);
				mayRewrite ||= entry.rewrites < rewritesMax;
			} else entry.rewrites = 0;

			if (entry.wasReplaced && entry.replacements++ < rewritesMax) {
				this.#log.info(`${path} was replaced by somebody else, and has the right text again`);
				wasReplaced = true;
			}
			entry.calm = entry.wasReplaced ? 0 : (entry.calm ?? 0) + 1;
			if (entry.calm >= calmComparisons) entry.replacements = 0;
			entry.wasReplaced = false;
		}
		return { foreign, mayRewrite, ...(wasReplaced && { wasReplaced }) };
	}

	/** Says that a foreign file is about to be replaced, and keeps its text as `.NAME.foreign`. */
	async keepForeign(path: string): Promise<void> {
		const entry = this.#entries.get(path);
		if (entry === undefined) return;
		entry.rewrites++;

		const found = inspect(path);
		if (found === undefined) return this.#log.warn(`${path} was deleted by somebody else; writing it again`);

		// Either text may have secrets, so the copy is no more readable than either file.
		const copy = join(dirname(path), `.${basename(path)}.foreign`);
		const { uid, gid, mode } = found.attributes;
		const options = {
			mode: mode & entry.attributes.mode & 0o666,
			...(process.getuid?.() === 0 && { owner: { uid, gid } }),
		};
		const result = await readForeign(path)
			.then((bytes) => writeFileAtomic(copy, bytes, options))
			.then(
				() => `its text is kept in ${copy}`,
				(error: unknown) => `its text cannot be kept: ${errorMessage(error)}`,
			);
		this.#log.warn(`${path} was changed by somebody else; writing it again, and ${result}`);
	}

	/**
	 * Returns a function to call after each run of the command for these files. A command such as `mv` or `sed -i`
	 * changes its file every time, which is no foreign change. A change during a single later run is one.
	 */
	allowEditsByCommand(paths: () => readonly string[]): () => Promise<void> {
		let hadEdited = true;
		return async () => {
			let hasEdited = false;
			for (const path of paths()) {
				const entry = this.#entries.get(path);
				if (entry === undefined || entry.isDisowned) continue;

				const { wasReplaced = false, identity } = entry;
				const isForeign = (await this.look(path))?.isForeign === true;
				hasEdited ||= isForeign || (entry.wasReplaced === true && !wasReplaced);
				// A quick `chown` by the command looks like a move of the file.
				if (hadEdited || entry.identity === identity) entry.wasReplaced = wasReplaced;

				if (isForeign && hadEdited) entry.stamp = inspect(path)?.stamp ?? "";
				else if (isForeign) entry.isDisowned = true;
			}
			hadEdited = hasEdited;
		};
	}

	async #isForeign(path: string, entry: Entry<Content>): Promise<boolean> {
		// The metadata of a device or pipe does not reflect what was written to it.
		if (entry.isStream) return false;

		const found = inspect(path);
		if ((found?.stamp ?? "") === entry.stamp) return false;

		const ours = this.#bytesOf(entry.content);
		const bytes = found?.size === ours.length ? await readFile(path).catch(() => undefined) : undefined;
		if (found === undefined || bytes?.equals(ours) !== true) return true;

		// A file that was moved away and back differs from one after `chmod` only in the time of its directory.
		const directoryMs = statSync(dirname(path), { throwIfNoEntry: false })?.mtimeMs ?? 0;
		entry.wasReplaced ||= found.identity !== entry.identity || Math.abs(directoryMs - found.changedMs) < sameMomentMs;
		entry.identity = found.identity;
		entry.stamp = found.stamp;
		entry.attributes = found.attributes;
		return false;
	}

	#isEqual(one: Content, other: Content): boolean {
		return one === other || Buffer.compare(this.#bytesOf(one), this.#bytesOf(other)) === 0;
	}
}

/** Words the problem of files that have used up their rewrites. */
export function explainForeignFiles([path]: readonly string[]): string {
	return `another program keeps changing ${path}, so it is left alone until the next change; give that program a copy of the file, and restart this one`;
}

/** Returns undefined if the file is missing or out of reach. A write then reports why. */
function inspect(path: string) {
	let info: BigIntStats | undefined;
	try {
		// The thread pool would cost more than the call itself, which counts for a template with thousands of files.
		info = statSync(path, { bigint: true, throwIfNoEntry: false });
	} catch (error) {
		if (errorCode(error) === undefined) throw error;
	}
	if (info === undefined) return undefined;

	return {
		stamp: `${info.ino} ${info.size} ${info.mtimeNs} ${info.ctimeNs} ${info.uid} ${info.gid}`,
		identity: `${info.ino} ${info.mtimeNs}`,
		changedMs: Number(info.ctimeNs) / 1e6,
		size: Number(info.size),
		attributes: { mode: Number(info.mode) & 0o7777, uid: Number(info.uid), gid: Number(info.gid) },
	};
}

/** Another user's symbolic link must not make us copy the file that it leads to. */
async function readForeign(path: string): Promise<Buffer> {
	const target = resolveDestination(path);
	if (target.isStream || (await stat(target.path)).size > foreignBytesMax)
		throw new Error("it is no regular file of at most 256 MiB");
	return readFile(target.path);
}
