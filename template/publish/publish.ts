import { stat } from "node:fs/promises";
import { dirname } from "node:path";
import type { TemplateConfig } from "../config/index.ts";
import { bytesOfText } from "../gotmpl/index.ts";
import { type Existing, type PreparedFile, prepareFile } from "./write-file.ts";

/** A text and the settings of the file that gets it. */
export interface PublishedFile {
	readonly settings: TemplateConfig;
	readonly text: string;
	/** Its template has used a secret, so the text must not be shown. */
	readonly isSecret?: boolean;
}

/** The result of writing files. */
export interface Publication {
	/** The files whose content or owner has changed. */
	readonly changed: readonly PreparedFile[];
	/** Restores all previous files, and removes files that did not exist before. Error: `DESTINATION_UNWRITABLE`. */
	rollBack(): Promise<void>;
}

/** The files that a program has written, with which it can check whether they are unchanged without reading them. */
export type FileCache = Map<string, { readonly text: string; readonly stamp: string; readonly isStream: boolean }>;

/** Number of files that are checked and written at the same time, because most of the time is spent waiting for the disk. */
const atOnce = 16;
/** Number of files that are renamed without a pause for other work. The few files of a group are therefore renamed without a pause. */
const renamesInRow = 256;

/**
 * Replaces either all files or none: first writes all of them next to their destinations, then checks all, then renames all.
 *
 * Each rename is atomic, so every destination has either its complete old or its complete new content at any time, even if the
 * program is killed. Between the first and the last rename, a reader can see some old and some new files. `check` throws to
 * refuse a file. Then, as after any other failure, all destinations have their previous content. Errors: those of `check` and of
 * `prepareFile`.
 */
export async function publishFiles(
	files: readonly PublishedFile[],
	check: (file: PreparedFile, published: PublishedFile) => Promise<void>,
	cache: FileCache = new Map(),
	beforeReplace?: (changing: readonly PreparedFile[]) => Promise<void>,
): Promise<Publication> {
	const inOrder: ({ readonly file: PreparedFile; readonly published: PublishedFile } | undefined)[] = [];
	const swapped: PreparedFile[] = [];
	try {
		await inParallel([...files.entries()], async ([position, published]) => {
			const left = await asLeft(published, cache);
			if (left?.text === published.text) return;
			const file = await prepareFile(published.settings, bytesOfText(published.text), left?.file);
			if (file !== undefined) inOrder[position] = { file, published };
			else await addToCache(published, cache);
		});
		const prepared = preparedOf(inOrder);
		for (const { file, published } of prepared) await check(file, published);
		for (const { file } of prepared) await file.backUp();
		await beforeReplace?.(prepared.map(({ file }) => file));
		for (const { file } of prepared) {
			await file.place();
			// The files are renamed directly one after the other, so that a reader who opens several of them rarely sees both old
			// and new ones.
			if (swapped.push(file) % renamesInRow === 0) await new Promise((resolve) => setImmediate(resolve));
		}
		const dirs = new Map(prepared.map(({ file }) => [dirname(file.temporary), file]));
		for (const file of dirs.values()) await file.settle();
	} catch (error) {
		for (const file of swapped.reverse()) await file.restore();
		for (const { file } of preparedOf(inOrder)) await file.discard();
		throw error;
	}
	await inParallel(preparedOf(inOrder), ({ file, published }) => addToCache(published, cache, file.isStream));
	return {
		changed: swapped,
		async rollBack() {
			for (const file of [...swapped].reverse()) {
				cache.delete(file.destination);
				await file.restore();
			}
		},
	};
}

function preparedOf<T>(inOrder: readonly (T | undefined)[]): readonly T[] {
	return inOrder.filter((one) => one !== undefined);
}

/** Returns the destination's text and attributes if no one has changed the file since it was written here; otherwise undefined. */
async function asLeft({ settings }: PublishedFile, cache: FileCache) {
	const before = cache.get(settings.destination);
	if (before === undefined) return undefined;
	const now = await stampOf(settings.destination);
	if (now === undefined || (before.stamp !== now.stamp && !before.isStream)) return undefined;
	const { text } = before;
	const file: Existing = { ...now.file, content: () => bytesOfText(text) };
	return { text, file };
}

async function addToCache({ settings, text }: PublishedFile, cache: FileCache, isStream = false): Promise<void> {
	const now = await stampOf(settings.destination);
	if (now !== undefined) cache.set(settings.destination, { text, stamp: now.stamp, isStream });
}

/** Returns a stamp that differs after any change to the file, and the file's attributes. */
async function stampOf(path: string) {
	const info = await stat(path, { bigint: true }).catch(() => undefined);
	return (
		info && {
			stamp: `${info.ino} ${info.size} ${info.mtimeNs} ${info.ctimeNs} ${info.uid} ${info.gid}`,
			file: { mode: Number(info.mode) & 0o7777, uid: Number(info.uid), gid: Number(info.gid) },
		}
	);
}

/**
 * Runs a function for all items, several at a time. After a failure it waits for those that have started, and then throws the
 * first error.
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
	await Promise.all(Array.from({ length: Math.min(atOnce, items.length) }, worker));
	if (failures.length > 0) throw failures[0];
}
