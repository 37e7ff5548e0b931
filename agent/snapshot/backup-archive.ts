import { open, rm } from "node:fs/promises";
import { gzipSync } from "node:zlib";
import { tarFrame } from "../../lib/formats/tar.ts";

/** The secrets that a backup archive has besides the files of a snapshot, by their names in the archive. */
type BackupSecrets = Readonly<Partial<Record<"identity.json" | "profile.json", string | undefined>>>;

/**
 * Writes a snapshot together with its cluster's secrets to a new file that only its owner can ever read. Two gzip
 * streams in a row unpack as one, so the secrets' tar entries simply precede the snapshot. The result is a valid
 * snapshot with more files. Fails with a disk error, and then leaves no file.
 */
export async function writeBackupArchive(
	path: string,
	secrets: BackupSecrets,
	snapshot: AsyncIterable<Uint8Array>,
	nowMs: number,
): Promise<void> {
	const entries = Object.entries(secrets).flatMap(([name, text]) => {
		if (text === undefined) return [];
		const content = Buffer.from(text);
		const { before, after } = tarFrame(name, content.length, nowMs);
		return [before, content, after];
	});

	// An existing file could have another mode or owner, or be a link.
	const file = await open(path, "wx", 0o600);
	try {
		await file.writeFile(gzipSync(Buffer.concat(entries)));
		for await (const piece of snapshot) await file.writeFile(piece);
		await file.sync();
	} catch (error) {
		await rm(path, { force: true });
		throw error;
	} finally {
		await file.close();
	}
}
