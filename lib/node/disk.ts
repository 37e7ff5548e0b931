import { close, constants, open as openFile, writev } from "node:fs";
import { type FileHandle, open, readdir, readFile, rename, rm } from "node:fs/promises";
import { dirname } from "node:path";
import { promisify } from "node:util";
import type { AppendFile, Disk } from "../env/index.ts";
import { errorCode } from "../errors.ts";
import { syncDir, writeFileAtomic } from "./atomic-file.ts";
import { makeDirs } from "./make-directories.ts";

/** The file system. Paths are absolute, or relative to the working directory. */
export const nodeDisk: Disk = {
	read: (path) => unlessMissing(async () => plainBytes(await readFile(path)), undefined),
	writeAtomic: (path, content, mode = 0o600) => writeFileAtomic(path, content, { mode }),
	rename: async (from, to) => {
		await rename(from, to);
		await syncDir(dirname(to));
	},
	openAppend,
	list: (dir) => unlessMissing(async () => (await readdir(dir)).sort(), []),
	makeDir: async (dir) => {
		const firstCreated = makeDirs(dir, 0o700);
		if (firstCreated === undefined) return;

		// A new directory survives a power failure only after its parent has been synced.
		for (let created = dir; ; created = dirname(created)) {
			await syncDir(dirname(created));
			if (created === firstCreated) return;
		}
	},
	remove: async (path) => {
		const removed = await unlessMissing(async () => {
			await rm(path);
			return true;
		}, false);
		if (removed) await syncDir(dirname(path));
	},
};

/**
 * Whether a write with O_DSYNC is durable. On macOS it is not: the data stays in the drive's cache, which only Node's
 * `fsync` flushes.
 */
const writesReachDrive = process.platform !== "darwin";

/**
 * The number of zero bytes that are preallocated after a synced append that grows the file. Later appends overwrite the
 * zeros, so the file's size does not change and only the data has to be synced. Otherwise each append would also sync
 * the new size, which takes several times as long on ext4 with its journal.
 */
const preallocatedBytes = 256 * 1024;
/**
 * Appends larger than this preallocate nothing, because updating the file's size is only a small part of their cost.
 */
const smallAppendBytesMax = 32 * 1024;
/** The padding for preallocation. It is never modified, so the system backs it with almost no memory. */
const zeros = new Uint8Array(preallocatedBytes);

async function openAppend(path: string): Promise<AppendFile> {
	// Do not use append mode: in it, Linux ignores write positions, so the preallocated zeros could not be overwritten.
	const file = await open(path, constants.O_WRONLY | constants.O_CREAT, 0o600);
	try {
		const sizeBytes = (await file.stat()).size;
		if (sizeBytes === 0) await syncDir(dirname(path));
		return createAppendFile(path, file, sizeBytes);
	} catch (error) {
		await file.close();
		throw error;
	}
}

function createAppendFile(path: string, file: FileHandle, openedSizeBytes: number): AppendFile {
	let sizeBytes = openedSizeBytes;
	/** The size of the file on disk, including the preallocated zeros at its end. */
	let fullSizeBytes = openedSizeBytes;
	/**
	 * A second descriptor for the file, opened with O_DSYNC so that each write is synced before it returns. That takes
	 * one call in the thread pool instead of two (write, then sync).
	 */
	let syncedDescriptor: number | undefined;
	/**
	 * Whether earlier parts of the file may be unsynced. That is assumed for an existing file, because a killed process
	 * may have written it.
	 */
	let isUnsynced = openedSizeBytes > 0;
	/** Whether the last write failed, so that the end of the file is unknown. */
	let isBroken = false;
	let canPreallocate = writesReachDrive;
	let closed: Promise<void> | undefined;

	return {
		get sizeBytes() {
			return sizeBytes;
		},
		append,
		appendSynced: async (pieces) => {
			// An O_DSYNC write syncs only its own bytes, so it is not enough if earlier ones are unsynced.
			if (isUnsynced || !writesReachDrive) {
				await append(pieces);
				await sync();
				return;
			}

			syncedDescriptor ??= await promisify(openFile)(path, constants.O_WRONLY | constants.O_DSYNC);
			const endBytes = sizeBytes + totalSize(pieces);
			const growsFile = endBytes > fullSizeBytes;
			const isSmall = endBytes - sizeBytes <= smallAppendBytesMax;
			const shouldPreallocate = canPreallocate && growsFile && isSmall;

			// A file system may reject the zeros although it has space for the data. So preallocation is turned off during
			// the write, and back on only if it succeeds. If it fails, the caller's retry writes just the data.
			if (shouldPreallocate) canPreallocate = false;
			await writeAll(syncedDescriptor, shouldPreallocate ? [...pieces, zeros] : pieces, endBytes);
			if (shouldPreallocate) canPreallocate = true;
		},
		sync,
		truncate,
		close: () => {
			closed ??= closeBoth();
			return closed;
		},
	};

	async function append(pieces: readonly Uint8Array[]): Promise<void> {
		isUnsynced = true;
		await writeAll(file.fd, pieces, sizeBytes + totalSize(pieces));
	}

	async function sync(): Promise<void> {
		await file.datasync();
		isUnsynced = false;
	}

	/**
	 * Writes the pieces after the existing data, until the data reaches `endBytes`. Anything beyond that is padding,
	 * which may be written only partly.
	 */
	async function writeAll(descriptor: number, pieces: readonly Uint8Array[], endBytes: number): Promise<void> {
		isBroken = true;
		for (let rest = pieces; sizeBytes < endBytes; ) {
			// On a nearly full disk, the write may be partial; the next call then returns the error.
			const bytesWritten = await writeAt(descriptor, rest, sizeBytes);
			fullSizeBytes = Math.max(fullSizeBytes, sizeBytes + bytesWritten);
			sizeBytes = Math.min(endBytes, sizeBytes + bytesWritten);
			if (sizeBytes < endBytes) rest = dropFirstBytes(rest, bytesWritten);
		}
		isBroken = false;
	}

	async function truncate(toBytes: number): Promise<void> {
		await file.truncate(toBytes);
		await file.sync();
		sizeBytes = toBytes;
		fullSizeBytes = toBytes;
		isBroken = false;
	}

	/** Removes the preallocated zeros, and closes both descriptors. */
	async function closeBoth(): Promise<void> {
		try {
			if (fullSizeBytes > sizeBytes && !isBroken) await truncate(sizeBytes);
		} finally {
			if (syncedDescriptor !== undefined) await promisify(close)(syncedDescriptor);
			await file.close();
		}
	}
}

function writeAt(descriptor: number, pieces: readonly Uint8Array[], position: number): Promise<number> {
	return new Promise((resolve, reject) => {
		writev(descriptor, pieces, position, (error, bytesWritten) =>
			error === null ? resolve(bytesWritten) : reject(error),
		);
	});
}

function totalSize(pieces: readonly Uint8Array[]): number {
	let sizeBytes = 0;
	for (const piece of pieces) sizeBytes += piece.length;
	return sizeBytes;
}

function dropFirstBytes(pieces: readonly Uint8Array[], count: number): Uint8Array[] {
	let skip = count;
	const rest: Uint8Array[] = [];
	for (const piece of pieces) {
		if (skip < piece.length) rest.push(piece.subarray(skip));
		skip = Math.max(0, skip - piece.length);
	}
	return rest;
}

/** Returns a plain Uint8Array, whose `slice` copies the data. A Buffer's `slice` would share the memory. */
function plainBytes(buffer: Buffer): Uint8Array {
	return new Uint8Array(buffer.buffer, buffer.byteOffset, buffer.length);
}

/** Returns the result of `run`, or `fallback` if it fails because a file or directory does not exist. */
async function unlessMissing<Value>(run: () => Promise<Value>, fallback: Value): Promise<Value> {
	try {
		return await run();
	} catch (error) {
		if (errorCode(error) === "ENOENT") return fallback;
		throw error;
	}
}
