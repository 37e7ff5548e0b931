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
		const first = makeDirs(dir, 0o700);
		if (first === undefined) return;

		// A new directory survives a power failure only after its parent has been synced.
		for (let created = dir; ; created = dirname(created)) {
			await syncDir(dirname(created));
			if (created === first) return;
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
 * Whether a write with O_DSYNC reaches the drive itself. On macOS it stays in the drive's cache, which only Node's
 * `fsync` flushes.
 */
const writesReachDrive = process.platform !== "darwin";

/**
 * The number of zero bytes that are reserved after a synced append if the file has to grow. Later appends overwrite
 * them, so the drive only has to store data. Without them, each append also stores the file's new size, which takes
 * several times as long on ext4 with its journal.
 */
const reservedBytesMax = 256 * 1024;
/** Larger appends reserve nothing, because updating the file's size is a small part of their cost. */
const reservingBytesMax = 32 * 1024;
/** Never written to, so it takes almost no memory. */
const zeros = new Uint8Array(reservedBytesMax);

async function openAppend(path: string): Promise<AppendFile> {
	// Do not use append mode, in which Linux ignores write positions.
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
	/** The size of the file, including the reserved zeros at its end. */
	let fullSizeBytes = openedSizeBytes;
	/**
	 * A second descriptor, on which each write is synced before it returns. This takes one call in the thread pool
	 * instead of two.
	 */
	let syncedDescriptor: number | undefined;
	/** Whether earlier parts of the file may be unsynced, including those that a killed process has written. */
	let isUnsynced = openedSizeBytes > 0;
	/** Whether the last write failed, so that the end of the file is unknown. */
	let isBroken = false;
	let canReserve = writesReachDrive;
	let closed: Promise<void> | undefined;

	return {
		get sizeBytes() {
			return sizeBytes;
		},
		append,
		appendSynced: async (pieces) => {
			if (isUnsynced || !writesReachDrive) {
				await append(pieces);
				await sync();
				return;
			}

			syncedDescriptor ??= await promisify(openFile)(path, constants.O_WRONLY | constants.O_DSYNC);
			const endBytes = sizeBytes + totalSize(pieces);
			const shouldReserve = canReserve && endBytes > fullSizeBytes && endBytes - sizeBytes <= reservingBytesMax;

			// A file system may reject the zeros although it has space for the data. The caller retries the append after a
			// failure, so reserving stays off unless this write succeeds.
			if (shouldReserve) canReserve = false;
			await writeAll(syncedDescriptor, shouldReserve ? [...pieces, zeros] : pieces, endBytes);
			if (shouldReserve) canReserve = true;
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

	/** Writes the pieces at the end of the data, at least up to `endBytes`. */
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

async function unlessMissing<Value>(run: () => Promise<Value>, fallback: Value): Promise<Value> {
	try {
		return await run();
	} catch (error) {
		if (errorCode(error) === "ENOENT") return fallback;
		throw error;
	}
}
