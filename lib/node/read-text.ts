import { closeSync, fstatSync, openSync, readSync, type Stats } from "node:fs";
import { type FileHandle, open } from "node:fs/promises";
import { DiscoError } from "../errors.ts";
import { type DecodeOptions, decodeText } from "../text/index.ts";

/** Size limit for reading a user-specified file. */
export interface ReadLimit {
	/** Larger files are rejected (default: 64 MiB). */
	readonly maxBytes?: number;
}

export interface ReadTextOptions extends ReadLimit, DecodeOptions {}

const maxBytesDefault = 64 * 1024 * 1024;
const firstChunkBytes = 64 * 1024;

/**
 * Returns the text of a file, decoded with `decodeText`. Throws Node's own error if the file cannot be opened
 * (`ENOENT`, `EACCES`, `EISDIR` ...), `FILE_TOO_LARGE` if it is too large, and `TEXT_ENCODING` if it is not text.
 */
export async function readTextFile(path: string, options: ReadTextOptions = {}): Promise<string> {
	return decodeText(await readBytes(path, options), path, options);
}

/** Like `readTextFile`, but synchronous. Use it only in programs that have nothing else to do in the meantime. */
export function readTextFileSync(path: string, options: ReadTextOptions = {}): string {
	return decodeText(readBytesSync(path, options), path, options);
}

/** Returns the bytes of a user-specified file. Pipes and devices are read until they end or exceed the limit. */
export async function readBytes(path: string, { maxBytes = maxBytesDefault }: ReadLimit = {}): Promise<Buffer> {
	const file = await open(path, "r");
	try {
		return await readAllChunks(file, path, estimateSize(await file.stat(), path, maxBytes), maxBytes);
	} finally {
		await file.close();
	}
}

async function readAllChunks(file: FileHandle, path: string, expected: number, maxBytes: number): Promise<Buffer> {
	const contents = new FileBuffer(path, expected, maxBytes);
	for (;;) {
		const { bytesRead } = await file.read(contents.freeSpace());
		if (!contents.add(bytesRead)) return contents.bytes();
	}
}

/** Like `readBytes`, but synchronous. Use it only in programs that have nothing else to do in the meantime. */
export function readBytesSync(path: string, { maxBytes = maxBytesDefault }: ReadLimit = {}): Buffer {
	const file = openSync(path, "r");
	try {
		const contents = new FileBuffer(path, estimateSize(fstatSync(file), path, maxBytes), maxBytes);
		while (contents.add(readSync(file, contents.freeSpace())));
		return contents.bytes();
	} finally {
		closeSync(file);
	}
}

/**
 * Returns the size to allocate for a file, or throws if the file is too large or is a directory. The size is only a
 * first guess, because pipes, devices and files in /proc do not report theirs.
 */
function estimateSize(stats: Stats, path: string, maxBytes: number): number {
	if (stats.isDirectory()) throw new DiscoError("EISDIR", `${path} is a directory, not a file`);
	if (!stats.isFile()) return firstChunkBytes;
	if (stats.size > maxBytes) throw tooLargeError(path, `is ${stats.size} bytes`, maxBytes);
	return stats.size;
}

function tooLargeError(path: string, sizeDescription: string, maxBytes: number): DiscoError {
	return new DiscoError("FILE_TOO_LARGE", `${path} ${sizeDescription}; the limit is ${maxBytes}`);
}

/** A growing buffer that collects the bytes of a file and enforces the size limit. */
class FileBuffer {
	readonly #path: string;
	readonly #maxBytes: number;
	#buffer: Buffer;
	#length = 0;

	constructor(path: string, expected: number, maxBytes: number) {
		this.#path = path;
		this.#maxBytes = maxBytes;
		// Allocate one extra byte, so that the end of the file can be detected without growing the buffer.
		this.#buffer = Buffer.allocUnsafe(expected + 1);
	}

	/** Returns the unused part of the buffer for the next read, growing the buffer if it is full. */
	freeSpace(): Buffer {
		if (this.#length === this.#buffer.length) {
			const larger = Buffer.allocUnsafe(Math.max(firstChunkBytes, 2 * this.#length));
			this.#buffer.copy(larger, 0, 0, this.#length);
			this.#buffer = larger;
		}
		return this.#buffer.subarray(this.#length);
	}

	/** Records that `bytesRead` bytes were read into the free space. Returns false at the end of the file. */
	add(bytesRead: number): boolean {
		this.#length += bytesRead;
		if (this.#length > this.#maxBytes)
			throw tooLargeError(this.#path, `is larger than ${this.#maxBytes} bytes`, this.#maxBytes);
		return bytesRead > 0;
	}

	bytes(): Buffer {
		return this.#buffer.subarray(0, this.#length);
	}
}
