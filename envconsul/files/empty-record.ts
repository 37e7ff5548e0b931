/**
 * A record, `.NAME.empty`, next to the variables file or the cache. It lists the required sources that had no keys when
 * that file was written, so that the next start can distinguish them from sources that have lost their keys. The record
 * exists only while there are such sources, and is valid only for the content that it was written for.
 */
import { createHash } from "node:crypto";
import { existsSync, readFileSync, rmSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { writeFileAtomic } from "../../lib/node/atomic-file.ts";

/** Records that the file at `path` has no values from these sources. File system errors are passed through. */
export async function writeEmptyRecord(path: string, sources: readonly string[]): Promise<void> {
	const record = recordPath(path);
	if (sources.length > 0)
		await writeFileAtomic(record, `${JSON.stringify({ digest: digestFile(path), sources })}\n`, { mode: 0o600 });
	else if (existsSync(record)) rmSync(record, { force: true });
}

/** Returns the IDs of the sources from which the file at `path` is known to have no values. */
export function readEmptyRecord(path: string): readonly string[] {
	try {
		const { digest, sources } = JSON.parse(readFileSync(recordPath(path), "utf8")) as Record<string, unknown>;
		return Array.isArray(sources) && digest === digestFile(path) ? sources : [];
	} catch {
		// Without a readable record, the values may be from any source.
		return [];
	}
}

function recordPath(path: string): string {
	return join(dirname(path), `.${basename(path)}.empty`);
}

function digestFile(path: string): string {
	return createHash("sha256").update(readFileSync(path)).digest("hex");
}
