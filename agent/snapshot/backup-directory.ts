import { rm, stat, statfs } from "node:fs/promises";
import { join } from "node:path";
import { DiscoError } from "../../lib/errors.ts";
import { nodeDisk } from "../../lib/node/index.ts";
import type { ArchiveHead } from "./archive.ts";
import { writeBackupFile } from "./backup-file.ts";

/** Backups leave this many bytes free, or half of the disk if that is less. */
const reserveBytesMax = 1024 ** 3;
/** The free space is measured again after this many bytes, because other programs also write to the disk. */
const recheckAfterBytes = 4 * 1024 ** 2;

/** A backup that was verified by reading it back. */
export interface Backup {
	readonly path: string;
	readonly timeMs: number;
}

export interface DiskSpace {
	readonly freeBytes: number;
	readonly sizeBytes: number;
}

/** The backups of one server. Other files in the directory are never touched, so several servers can share it. */
export interface BackupDirectory {
	/** Returns the backups, oldest first. */
	list(): Promise<readonly Backup[]>;
	/**
	 * Adds a backup, then removes the oldest ones until at most `retain` are left. If space runs low, it removes old
	 * backups earlier, but never the newest one. Fails with `BACKUP_NO_SPACE`, `SNAPSHOT_INVALID` or a disk error.
	 */
	add(snapshot: { readonly head: ArchiveHead; readonly state: Iterable<Uint8Array> }, retain: number): Promise<Backup>;
}

/** Manages one server's backups in `dir`. Their file names start with `owner`. */
export function openBackupDirectory(dir: string, owner: string, measureSpace = measureDiskSpace): BackupDirectory {
	const prefix = `${owner.replaceAll(/[^\w.-]/g, "_")}-`;

	async function list(): Promise<readonly Backup[]> {
		return (await nodeDisk.list(dir)).flatMap((name) => {
			const timeMs = name.startsWith(prefix) ? parseBackupTime(name.slice(prefix.length)) : Number.NaN;
			return Number.isNaN(timeMs) ? [] : [{ path: join(dir, name), timeMs }];
		});
	}

	/**
	 * Removes old backups if necessary, so that the disk has room for `neededBytes` plus the reserve that must stay free.
	 * Fails with `BACKUP_NO_SPACE`, without removing anything, if that is not possible.
	 */
	async function makeRoom(neededBytes: number): Promise<void> {
		const { freeBytes, sizeBytes } = await measureSpace(dir);
		const reserveBytes = Math.min(sizeBytes / 2, reserveBytesMax);
		let missingBytes = neededBytes + reserveBytes - freeBytes;

		// Every backup except the newest one may be removed.
		const candidates = missingBytes > 0 ? (await list()).slice(0, -1) : [];
		const expendable: string[] = [];
		for (const { path } of candidates) {
			if (missingBytes <= 0) break;
			expendable.push(path);
			missingBytes -= (await stat(path)).size;
		}

		if (missingBytes > 0)
			throw new DiscoError(
				"BACKUP_NO_SPACE",
				`the disk that holds ${dir} is nearly full, and backups must leave ${Math.ceil(reserveBytes / 1024 ** 2)} MiB free; free up space or set backup.path`,
			);

		for (const path of expendable) await nodeDisk.remove(path);
	}

	/**
	 * Returns a function that makes room for each piece of one backup. The final size is not known in advance, so space
	 * is reserved in batches that grow with the amount written so far, up to `recheckAfterBytes`.
	 */
	function createReserver(): (sizeBytes: number) => Promise<void> {
		let reservedBytes = 0;
		let writtenBytes = 0;

		return async (sizeBytes) => {
			if (sizeBytes > reservedBytes) {
				reservedBytes = Math.max(sizeBytes, Math.min(writtenBytes, recheckAfterBytes));
				await makeRoom(reservedBytes);
			}
			reservedBytes -= sizeBytes;
			writtenBytes += sizeBytes;
		};
	}

	return {
		list,
		async add(snapshot, retain) {
			// File names have a resolution of one second, for example `OWNER-20260102T030405Z.snap`.
			const timeMs = Math.floor(snapshot.head.nowMs / 1000) * 1000;
			const path = join(dir, `${prefix}${new Date(timeMs).toISOString().replaceAll(/[-:]|\.000/g, "")}.snap`);
			const partial = { path: join(dir, `.${prefix}partial`), scratch: join(dir, `.${prefix}scratch`) };
			const removePartialFiles = () => Promise.all(Object.values(partial).map((each) => rm(each, { force: true })));

			await nodeDisk.makeDir(dir);
			// A server that was killed may have left partial files behind.
			await removePartialFiles();
			try {
				await writeBackupFile(partial, snapshot, createReserver());
				await nodeDisk.rename(partial.path, path);
			} finally {
				await removePartialFiles();
			}

			// Exclude the new backup explicitly. If the clock was set back, it does not sort last and could be mistaken for
			// an old one.
			const others = (await list()).filter((each) => each.path !== path);
			const excessCount = Math.max(0, others.length + 1 - retain);
			for (const old of others.slice(0, excessCount)) await nodeDisk.remove(old.path);
			return { path, timeMs };
		},
	};
}

/**
 * Parses the time from a file name suffix such as `20260102T030405Z.snap`. Returns NaN if the suffix has another
 * format.
 */
function parseBackupTime(suffix: string): number {
	const pattern = /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z\.snap$/;
	return pattern.test(suffix) ? Date.parse(suffix.replace(pattern, "$1-$2-$3T$4:$5:$6Z")) : Number.NaN;
}

async function measureDiskSpace(dir: string): Promise<DiskSpace> {
	const { bavail, blocks, bsize } = await statfs(dir);
	return { freeBytes: bavail * bsize, sizeBytes: blocks * bsize };
}
