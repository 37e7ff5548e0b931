import { dirname } from "node:path";
import type { WrittenFiles } from "../../lib/apply/foreign-files.ts";
import type { TemplateConfig } from "../config/index.ts";
import { bytesOfText, bytesToText } from "../gotmpl/index.ts";
import { type PreparedFile, prepareFile, type WriteSettings } from "./write-file.ts";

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
	/** Whether any of them had been changed or deleted by somebody else. */
	readonly hasReplacedForeign: boolean;
}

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
	written: WrittenFiles<string>,
	beforeReplace?: (changing: readonly PreparedFile[]) => Promise<void>,
): Promise<Publication> {
	// The prepared files, at the same positions as in `files`. Unchanged files leave gaps.
	const preparedByPosition: ({ readonly file: PreparedFile; readonly published: PublishedFile } | undefined)[] = [];
	const replaced: PreparedFile[] = [];
	const foreign: string[] = [];

	try {
		await inParallel([...files.entries()], async ([position, published]) => {
			const { settings, text } = published;
			// With `-compat`, a foreign file is just the previous content.
			const found = await written.look(settings.destination);
			const ours = found?.isForeign && settings.compat ? undefined : found;
			if (ours?.content === text && !ours.isForeign) return;
			if (ours?.isForeign) foreign.push(settings.destination);

			// A rollback and a backup get our previous text, and not the foreign one.
			const existing = ours && { ...ours.attributes, content: () => bytesOfText(ours.content) };
			const file = await prepareFile(settings, bytesOfText(text), existing);
			if (file !== undefined) preparedByPosition[position] = { file, published };
			else await written.record(settings.destination, text);
		});

		const prepared = withoutGaps(preparedByPosition);
		for (const { file, published } of prepared) await check(file, published);
		for (const path of foreign) await written.keepForeign(path);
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
		written.record(file.destination, published.text, { isStream: file.isStream }),
	);
	return { changed: replaced, hasReplacedForeign: foreign.length > 0 };
}

/** Gives files their previous content, and removes those that did not exist. Error: `DESTINATION_UNWRITABLE`. */
export async function restoreFiles(files: readonly PreparedFile[], written: WrittenFiles<string>) {
	let hasReplacedForeign = false;
	for (const file of [...files].reverse()) {
		const { destination, previous } = file;
		if ((await written.look(destination))?.isForeign) {
			hasReplacedForeign = true;
			await written.keepForeign(destination);
		}

		await file.restore();
		if (previous === undefined) written.forget(destination);
		else await written.record(destination, bytesToText(previous));
	}
	return { hasReplacedForeign };
}

function withoutGaps<T>(preparedByPosition: readonly (T | undefined)[]): readonly T[] {
	return preparedByPosition.filter((item) => item !== undefined);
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
