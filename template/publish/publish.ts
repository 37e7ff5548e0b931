import { stat } from "node:fs/promises";
import { dirname } from "node:path";
import type { TemplateConfig } from "../config/index.ts";
import { bytesOfText } from "../gotmpl/index.ts";
import { type ExistingFile, type PreparedFile, prepareFile, type WriteSettings } from "./write-file.ts";

/** A rendered text and the settings of its destination file. */
export interface PublishedFile {
	readonly settings: TemplateConfig & WriteSettings;
	readonly text: string;
	/** Whether its template has used a secret, in which case the text must not be shown. */
	readonly isSecret?: boolean;
}

/** The result of writing files. */
export interface Publication {
	/** The files whose content or owner has changed. */
	readonly changed: readonly PreparedFile[];
	/** Restores all previous files, and removes files that did not exist before. Error: `DESTINATION_UNWRITABLE`. */
	rollBack(): Promise<void>;
}

/**
 * The files that this program has written, by destination. `stamp` is derived from a file's metadata, so it shows
 * whether the file is unchanged without reading it.
 */
export type FileCache = Map<string, { readonly text: string; readonly stamp: string; readonly isStream: boolean }>;

/**
 * The number of files that are compared and written concurrently. Concurrency helps because most of the time is spent
 * waiting for the disk.
 */
const concurrency = 16;

/**
 * The number of files that are renamed before yielding to the event loop. Template groups have fewer files than this,
 * so they are renamed without interruption.
 */
const renamesPerBatch = 256;

/**
 * Replaces either all files or none. It first writes all of them next to their destinations, then checks them, and
 * finally renames them.
 *
 * Each rename is atomic, so a destination always has either its complete old content or its complete new content, even
 * if the program is killed. Between the first and the last rename, a reader can see a mix of old and new files.
 *
 * `check` rejects a file by throwing. After that or any other failure, all destinations have their previous content.
 * Errors: those of `check` and `prepareFile`.
 */
export async function publishFiles(
	files: readonly PublishedFile[],
	check: (file: PreparedFile, published: PublishedFile) => Promise<void>,
	cache: FileCache = new Map(),
	beforeReplace?: (changing: readonly PreparedFile[]) => Promise<void>,
): Promise<Publication> {
	// The prepared files, at the same positions as in `files`. Unchanged files leave gaps.
	const preparedByPosition: ({ readonly file: PreparedFile; readonly published: PublishedFile } | undefined)[] = [];
	const replaced: PreparedFile[] = [];

	try {
		await inParallel([...files.entries()], async ([position, published]) => {
			const cached = await cachedIfUnchanged(published, cache);
			if (cached?.text === published.text) return;

			const file = await prepareFile(published.settings, bytesOfText(published.text), cached?.file);
			if (file !== undefined) preparedByPosition[position] = { file, published };
			else await addToCache(published, cache);
		});

		const prepared = withoutGaps(preparedByPosition);
		for (const { file, published } of prepared) await check(file, published);
		for (const { file } of prepared) await file.backUp();
		await beforeReplace?.(prepared.map(({ file }) => file));

		// Rename the files back to back, so that a reader that opens several of them rarely sees a mix of old and new ones.
		for (const { file } of prepared) {
			await file.moveIntoPlace();
			replaced.push(file);
			if (replaced.length % renamesPerBatch === 0) await new Promise((resolve) => setImmediate(resolve));
		}

		// `settle` makes the renames in a directory durable, so it is needed for only one file per directory.
		const onePerDir = new Map(prepared.map(({ file }) => [dirname(file.temporary), file]));
		for (const file of onePerDir.values()) await file.settle();
	} catch (error) {
		for (const file of replaced.reverse()) await file.restore();
		for (const { file } of withoutGaps(preparedByPosition)) await file.discard();
		throw error;
	}

	await inParallel(withoutGaps(preparedByPosition), ({ file, published }) =>
		addToCache(published, cache, file.isStream),
	);
	return {
		changed: replaced,
		async rollBack() {
			for (const file of [...replaced].reverse()) {
				cache.delete(file.destination);
				await file.restore();
			}
		},
	};
}

function withoutGaps<T>(preparedByPosition: readonly (T | undefined)[]): readonly T[] {
	return preparedByPosition.filter((item) => item !== undefined);
}

/**
 * Returns the destination's text and attributes if the file is unchanged since this program wrote it, and undefined
 * otherwise.
 */
async function cachedIfUnchanged({ settings }: PublishedFile, cache: FileCache) {
	const entry = cache.get(settings.destination);
	if (entry === undefined) return undefined;

	const current = await readStamp(settings.destination);
	// The stamp is ignored for a device or pipe, because its metadata does not reflect what was written to it.
	if (current === undefined || (entry.stamp !== current.stamp && !entry.isStream)) return undefined;

	const { text } = entry;
	const file: ExistingFile = { ...current.file, content: () => bytesOfText(text) };
	return { text, file };
}

async function addToCache({ settings, text }: PublishedFile, cache: FileCache, isStream = false): Promise<void> {
	const current = await readStamp(settings.destination);
	if (current !== undefined) cache.set(settings.destination, { text, stamp: current.stamp, isStream });
}

/** Returns the file's attributes, and a stamp that changes whenever the file does. */
async function readStamp(path: string) {
	const info = await stat(path, { bigint: true }).catch(() => undefined);
	return (
		info && {
			stamp: `${info.ino} ${info.size} ${info.mtimeNs} ${info.ctimeNs} ${info.uid} ${info.gid}`,
			file: { mode: Number(info.mode) & 0o7777, uid: Number(info.uid), gid: Number(info.gid) },
		}
	);
}

/**
 * Runs a function for each item, several at a time. After a failure, waits for the calls in progress and then throws
 * the first error.
 */
async function inParallel<T>(items: readonly T[], run: (item: T) => Promise<void>): Promise<void> {
	const queue = items.values();
	const failures: unknown[] = [];

	const worker = async () => {
		for (const item of queue) {
			if (failures.length > 0) return;
			await run(item).catch((error: unknown) => failures.push(error));
		}
	};

	await Promise.all(Array.from({ length: Math.min(concurrency, items.length) }, worker));
	if (failures.length > 0) throw failures[0];
}
