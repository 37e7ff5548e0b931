import { DiscoError } from "../../errors.ts";
import type { AppendFile, Disk } from "../disk.ts";
import type { Random } from "../random.ts";
import { between } from "./fake-random.ts";

/** The disk operations into which a test can inject errors. */
export type DiskOperation = "read" | "write" | "rename" | "open" | "append" | "sync" | "truncate" | "list" | "remove";

interface File {
	bytes: Uint8Array;
	/** The length of the part that is guaranteed to survive a crash. */
	syncedSizeBytes: number;
	/**
	 * Whether the file has preallocated space, which a crash leaves as zeros at its end (see `AppendFile.appendSynced`).
	 */
	isPreallocated?: boolean;
}

/** The unit in which a disk writes. After a crash, each unsynced sector is either written or not. */
const sectorSizeBytes = 512;

/**
 * An in-memory disk that guarantees only what `Disk` promises: a crash can lose unsynced data completely or partly, or
 * leave gaps in it. Operations take no time unless the `delay` option is set.
 */
export class FakeDisk implements Disk {
	readonly #files = new Map<string, File>();
	readonly #dirs = new Set<string>();
	readonly #delay: (operation: DiskOperation) => Promise<void>;
	#injectError: ((operation: DiskOperation, path: string) => DiscoError | undefined) | undefined;
	/** The effects of the operations that have started but not finished. A crash applies a random subset of them. */
	readonly #inFlight = new Set<() => void>();
	#crashed = false;
	/** Writes that would grow the total size of all files beyond this fail with `ENOSPC`. */
	sizeBytesMax = Number.POSITIVE_INFINITY;

	constructor(options: { readonly delay?: (operation: DiskOperation) => Promise<void> } = {}) {
		this.#delay = options.delay ?? (async () => undefined);
	}

	/**
	 * Installs a function that is called before each operation. It returns the error with which the operation should
	 * fail, or undefined. Pass undefined to remove the function.
	 */
	injectErrors(injected: ((operation: DiskOperation, path: string) => DiscoError | undefined) | undefined): void {
		this.#injectError = injected;
	}

	/**
	 * Simulates a power failure. Operations of this object never resolve again. Returns the disk as it is after the
	 * restart; `random` decides which of the unfinished and unsynced writes it contains.
	 */
	crash(random: Random): FakeDisk {
		this.#crashed = true;
		for (const effect of this.#inFlight) if (random.next() < 0.5) effect();

		const restarted = new FakeDisk({ delay: this.#delay });
		for (const [path, file] of this.#files) restarted.#files.set(path, fileAfterCrash(file, random));
		for (const dir of this.#dirs) restarted.#dirs.add(dir);
		restarted.sizeBytesMax = this.sizeBytesMax;
		return restarted;
	}

	/** Paths of all files, sorted. */
	get paths(): readonly string[] {
		return [...this.#files.keys()].sort();
	}

	/** The total size of all files. */
	get sizeBytes(): number {
		let sum = 0;
		for (const { bytes } of this.#files.values()) sum += bytes.length;
		return sum;
	}

	/**
	 * Damages the synced part of a file as a failing drive would: either one bit flips, or a sector is filled with random
	 * data. Returns false if no part of the file is synced. With `lastBytes`, the damage starts within that many bytes of
	 * the end of the synced part.
	 */
	damage(path: string, random: Random, lastBytes = Number.POSITIVE_INFINITY): boolean {
		const file = this.#files.get(normalizePath(path));
		if (file === undefined || file.syncedSizeBytes === 0) return false;

		const at = between(random, Math.max(0, file.syncedSizeBytes - lastBytes), file.syncedSizeBytes - 1);
		const bytes = file.bytes.slice();
		if (random.next() < 0.5) bytes[at] = (bytes[at] as number) ^ (1 << between(random, 0, 7));
		else {
			const sectorBegin = at - (at % sectorSizeBytes);
			bytes.set(random.bytes(Math.min(nextSector(at), file.syncedSizeBytes) - sectorBegin), sectorBegin);
		}

		file.bytes = bytes;
		return true;
	}

	/** Changes the bytes of a file, for tests that damage files. */
	edit(path: string, change: (bytes: Uint8Array) => Uint8Array): void {
		const file = this.#files.get(normalizePath(path));
		if (file === undefined) throw new Error(`no such file: ${path}`);
		file.bytes = change(file.bytes);
		file.syncedSizeBytes = file.bytes.length;
	}

	/** Returns a file's bytes immediately, without counting as an operation. */
	peek(path: string): Uint8Array | undefined {
		return this.#files.get(normalizePath(path))?.bytes;
	}

	read(path: string): Promise<Uint8Array | undefined> {
		return this.#run("read", path, () => this.#files.get(normalizePath(path))?.bytes.slice());
	}

	writeAtomic(path: string, content: Uint8Array): Promise<void> {
		return this.#run("write", path, () => {
			if (content.length > this.#freeBytes) throw noSpace();
			this.#files.set(normalizePath(path), { bytes: content.slice(), syncedSizeBytes: content.length });
		});
	}

	rename(from: string, to: string): Promise<void> {
		return this.#run("rename", from, () => {
			const file = this.#files.get(normalizePath(from));
			if (file === undefined) throw new DiscoError("ENOENT", `no such file: ${from}`);
			this.#files.delete(normalizePath(from));
			this.#files.set(normalizePath(to), file);
		});
	}

	async openAppend(path: string): Promise<AppendFile> {
		const file = await this.#run("open", path, () => {
			const existing = this.#files.get(normalizePath(path)) ?? { bytes: new Uint8Array(), syncedSizeBytes: 0 };
			this.#files.set(normalizePath(path), existing);
			return existing;
		});

		const run = <Value>(operation: DiskOperation, effect: () => Value) => this.#run(operation, path, effect);
		const append = (pieces: readonly Uint8Array[]) =>
			run("append", () => {
				const unwrittenBytes = appendTo(file, pieces, this.#freeBytes);
				if (unwrittenBytes === 0) return;
				file.isPreallocated = false;
				throw noSpace();
			});

		const sync = () => {
			// Only the bytes that were appended before this call are guaranteed to be synced.
			const sizeBytes = file.bytes.length;
			return run("sync", () => {
				file.syncedSizeBytes = Math.max(file.syncedSizeBytes, Math.min(sizeBytes, file.bytes.length));
			});
		};

		return {
			get sizeBytes() {
				return file.bytes.length;
			},
			append,
			sync,
			appendSynced: async (pieces) => {
				file.isPreallocated = true;
				await append(pieces);
				await sync();
			},
			truncate: (sizeBytes) =>
				run("truncate", () => {
					file.bytes = file.bytes.slice(0, sizeBytes);
					file.syncedSizeBytes = file.bytes.length;
				}),
			close: async () => {
				file.isPreallocated = false;
			},
		};
	}

	list(dir: string): Promise<string[]> {
		return this.#run("list", dir, () => {
			const prefix = normalizePath(dir) === "" ? "" : `${normalizePath(dir)}/`;
			const paths = [...this.#files.keys(), ...this.#dirs];
			const names = paths.filter((path) => path.startsWith(prefix)).map((path) => path.slice(prefix.length));
			return [...new Set(names.map((name) => name.split("/")[0] as string).filter((name) => name !== ""))].sort();
		});
	}

	async makeDir(dir: string): Promise<void> {
		this.#dirs.add(normalizePath(dir));
	}

	remove(path: string): Promise<void> {
		return this.#run("remove", path, () => {
			this.#files.delete(normalizePath(path));
		});
	}

	get #freeBytes(): number {
		return Number.isFinite(this.sizeBytesMax) ? Math.max(0, this.sizeBytesMax - this.sizeBytes) : this.sizeBytesMax;
	}

	/** Runs an operation's effect after the simulated delay. If the disk crashes first, the promise never settles. */
	async #run<Value>(operation: DiskOperation, path: string, effect: () => Value): Promise<Value> {
		if (this.#crashed) return new Promise(() => undefined);
		const injected = this.#injectError?.(operation, path);
		if (injected !== undefined) throw injected;

		const applyQuietly = () => {
			try {
				effect();
			} catch {
				// The disk has crashed, so no caller can receive this error.
			}
		};

		this.#inFlight.add(applyQuietly);
		await this.#delay(operation);
		if (this.#crashed) return new Promise(() => undefined);
		this.#inFlight.delete(applyQuietly);
		return effect();
	}
}

/** Appends as much as `freeBytes` allows. Returns the number of bytes that did not fit. */
function appendTo(file: File, pieces: readonly Uint8Array[], freeBytes: number): number {
	const sizeBytes = pieces.reduce((sum, piece) => sum + piece.length, 0);
	const grown = new Uint8Array(file.bytes.length + sizeBytes);

	grown.set(file.bytes);
	let at = file.bytes.length;
	for (const piece of pieces) {
		grown.set(piece, at);
		at += piece.length;
	}

	const unwrittenBytes = Math.max(0, sizeBytes - freeBytes);
	file.bytes = unwrittenBytes === 0 ? grown : grown.slice(0, grown.length - unwrittenBytes);
	return unwrittenBytes;
}

function noSpace(): DiscoError {
	return new DiscoError("ENOSPC", "no space left on device");
}

/**
 * Returns what remains of a file after a crash: the synced part and some of the rest, in which sectors can be missing
 * (filled with zeros) although later ones were written.
 */
function fileAfterCrash({ bytes, syncedSizeBytes, isPreallocated = false }: File, random: Random): File {
	const cutAt = syncedSizeBytes + between(random, 0, bytes.length - syncedSizeBytes);

	// Preallocated space survives about two crashes in three. The choice is derived from `cutAt` and draws no random
	// number, so that a seed produces the same events with and without preallocation.
	const keepsPreallocation = isPreallocated && cutAt % 3 > 0;

	// Writes into preallocated space do not change the file's size, so they are lost in whole sectors, not at any byte.
	const endsAtSector = keepsPreallocation && cutAt > syncedSizeBytes;
	const surviving = bytes.slice(0, endsAtSector ? nextSector(cutAt) : cutAt);

	const hasHoles = random.next() < 0.5;
	for (let from = syncedSizeBytes; hasHoles && from < surviving.length; from = nextSector(from))
		if (random.next() < 0.5) surviving.fill(0, from, Math.min(nextSector(from), surviving.length));

	if (!keepsPreallocation) return { bytes: surviving, syncedSizeBytes: surviving.length };
	const padded = new Uint8Array(surviving.length + 2 * sectorSizeBytes);
	padded.set(surviving);
	return { bytes: padded, syncedSizeBytes: surviving.length };
}

/** Returns the offset at which the sector after the one that contains `at` begins. */
function nextSector(at: number): number {
	return (Math.floor(at / sectorSizeBytes) + 1) * sectorSizeBytes;
}

function normalizePath(path: string): string {
	return path
		.split("/")
		.filter((part) => part !== "" && part !== ".")
		.join("/");
}
