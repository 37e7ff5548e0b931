import { createHash } from "node:crypto";
import { Readable } from "node:stream";
import { createGunzip, createGzip } from "node:zlib";
import { inSlices } from "../../lib/async/in-slices.ts";
import type { Steps } from "../../lib/async/steps.ts";
import { ByteQueue } from "../../lib/collections/byte-queue.ts";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import { decodeTar, encodeTar, tarFrame } from "../../lib/formats/tar.ts";
import { nodeClock } from "../../lib/node/index.ts";

/** The content of an archive's `meta.json`, with Consul's field names. */
export interface SnapshotMeta {
	readonly Version: number;
	readonly ID: string;
	/** The highest log index that the state includes. */
	readonly Index: number;
	readonly Term: number;
	/** Size of `state.bin` in bytes. */
	readonly Size: number;
}

/** The position in the log and the time at which a state was saved. */
export interface ArchiveHead {
	readonly index: number;
	readonly term: number;
	readonly nowMs: number;
}

/** A state whose size and checksum are known in advance, so that its content can be streamed into an archive. */
interface StreamedState {
	readonly sizeBytes: number;
	/** Hex-encoded. */
	readonly sha256: string;
	readonly pieces: Iterable<Uint8Array> | AsyncIterable<Uint8Array>;
}

/** Maximum unpacked size of an archive. Larger archives are rejected. */
const archiveSizeBytesMax = 2 * 1024 * 1024 * 1024;
const metaVersion = 1;
/** Number of bytes that are hashed in one step, which takes a few milliseconds. */
const hashedPerStepBytes = 4 * 1024 * 1024;
/** The fastest gzip level. The default, 6, would take three times as long and make archives only 10% smaller. */
const compressionLevel = 1;
/**
 * Size of the chunks that gunzip produces. Node decompresses each chunk on another thread. On a busy machine, waiting
 * for that thread takes longer than the work itself, so few large chunks are faster than many small ones.
 */
const unpackedPieceBytes = 1024 * 1024;

/**
 * Encodes a state as a gzipped tar file with `meta.json`, `state.bin` and their `SHA256SUMS`. The layout is Consul's,
 * so tools that do not inspect the state can read the archive. The content of `state.bin` is in disco's own format.
 */
export async function* encodeArchive(
	head: ArchiveHead,
	state: readonly Uint8Array[],
): AsyncGenerator<Uint8Array, void, undefined> {
	const sizeBytes = state.reduce((sum, piece) => sum + piece.length, 0);
	yield* encodeStreamedArchive(head, { sizeBytes, sha256: await inSlices(sha256(state), nodeClock), pieces: state });
}

/** Returns the byte offset of the state in the unpacked archive. */
export function computeStateOffset(head: ArchiveHead, sizeBytes: number): number {
	// The checksum does not affect the offset, because it is stored after the state.
	return buildTarEnvelope(head, { sizeBytes, sha256: "" }).before.reduce((sum, piece) => sum + piece.length, 0);
}

/** Returns the tar data that comes before and after the content of `state.bin`. */
function buildTarEnvelope({ index, term, nowMs }: ArchiveHead, state: Omit<StreamedState, "pieces">) {
	const meta: SnapshotMeta = {
		Version: metaVersion,
		ID: `${term}-${index}-${nowMs}`,
		Index: index,
		Term: term,
		Size: state.sizeBytes,
	};
	const metaBytes = new TextEncoder().encode(JSON.stringify(meta));
	const sums = `${createHash("sha256").update(metaBytes).digest("hex")}  meta.json\n${state.sha256}  state.bin\n`;

	const metaFrame = tarFrame("meta.json", metaBytes.length, nowMs);
	const stateFrame = tarFrame("state.bin", state.sizeBytes, nowMs);
	return {
		before: [metaFrame.before, metaBytes, metaFrame.after, stateFrame.before],
		after: [stateFrame.after, ...encodeTar([{ name: "SHA256SUMS", pieces: [new TextEncoder().encode(sums)] }], nowMs)],
	};
}

/** Works like `encodeArchive`, but for a state that is not in memory. */
export async function* encodeStreamedArchive(
	head: ArchiveHead,
	state: StreamedState,
): AsyncGenerator<Uint8Array, void, undefined> {
	const { before, after } = buildTarEnvelope(head, state);

	async function* pieces(): AsyncGenerator<Uint8Array> {
		yield* before;
		yield* state.pieces;
		yield* after;
	}

	const packed = createGzip({ level: compressionLevel });
	const tar = Readable.from(pieces());
	tar.on("error", (error) => packed.destroy(error));

	try {
		yield* tar.pipe(packed) as AsyncIterable<Uint8Array>;
	} finally {
		// The caller may have stopped iterating before the end, so release both streams.
		tar.destroy();
		packed.destroy();
	}
}

/** Reads an archive and verifies every checksum. Fails with `SNAPSHOT_INVALID` or `SNAPSHOT_TOO_LARGE`. */
export async function decodeArchive(
	archive: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
): Promise<{ readonly meta: SnapshotMeta; readonly state: Uint8Array; readonly identity?: Uint8Array }> {
	const files = decodeTar(await unpack(archive));
	const requireFile = (name: string) => files.get(name) ?? fail(`${name} is missing`);
	const [metaBytes, state, sums] = [requireFile("meta.json"), requireFile("state.bin"), requireFile("SHA256SUMS")];

	// Each line of SHA256SUMS consists of 64 hex digits, two spaces and a file name.
	const checksumsByFile = new Map(
		new TextDecoder()
			.decode(sums)
			.split("\n")
			.map((line): [string, string] => [line.slice(66), line.slice(0, 64)]),
	);

	if (checksumsByFile.get("meta.json") !== (await inSlices(sha256([metaBytes]), nodeClock)))
		fail("meta.json does not match its checksum");
	if (checksumsByFile.get("state.bin") !== (await inSlices(sha256([state]), nodeClock)))
		fail("state.bin does not match its checksum");

	const identity = files.get("identity.json");
	return { meta: parseMeta(metaBytes, state.length), state, ...(identity && { identity }) };
}

async function unpack(archive: AsyncIterable<Uint8Array> | Iterable<Uint8Array>): Promise<Uint8Array> {
	const gunzip = createGunzip({ chunkSize: unpackedPieceBytes });
	const packed = Readable.from(archive, { objectMode: false });
	packed.on("error", (error) => gunzip.destroy(error));

	const pieces = new ByteQueue();

	try {
		for await (const piece of packed.pipe(gunzip) as AsyncIterable<Uint8Array>) {
			if (pieces.sizeBytes + piece.length > archiveSizeBytesMax)
				throw new DiscoError("SNAPSHOT_TOO_LARGE", `the unpacked snapshot is larger than ${archiveSizeBytesMax} bytes`);
			pieces.push(piece);
		}
	} catch (error) {
		if (error instanceof DiscoError) throw error;
		fail(`it is not a gzip archive, or it is damaged (${errorMessage(error)})`);
	} finally {
		packed.destroy();
	}

	return pieces.takeAll();
}

function parseMeta(bytes: Uint8Array, stateSizeBytes: number): SnapshotMeta {
	let meta: Partial<SnapshotMeta>;
	try {
		meta = JSON.parse(new TextDecoder().decode(bytes)) as Partial<SnapshotMeta>;
	} catch (error) {
		return fail(`meta.json: ${errorMessage(error)}`);
	}

	const { Version, Index, Size, Term = 0, ID = "" } = meta;
	if (Version !== metaVersion) fail(`meta.json: Version is ${Version}; disco supports only version ${metaVersion}`);
	if (!Number.isSafeInteger(Index) || (Index as number) < 0)
		fail(`meta.json: Index must be a non-negative integer (got ${Index})`);
	if (Size !== stateSizeBytes) fail(`state.bin is ${stateSizeBytes} bytes long, but meta.json specifies ${Size}`);

	return { Version, ID, Index: Index as number, Term, Size: stateSizeBytes };
}

/**
 * Returns the hex-encoded SHA-256 of the pieces. It yields regularly, so that a large state does not block the event
 * loop.
 */
function* sha256(pieces: readonly Uint8Array[]): Steps<string> {
	const hash = createHash("sha256");
	for (const piece of pieces) {
		for (let from = 0; from < piece.length; from += hashedPerStepBytes) {
			hash.update(piece.subarray(from, from + hashedPerStepBytes));
			yield;
		}
	}
	return hash.digest("hex");
}

function fail(reason: string): never {
	throw new DiscoError("SNAPSHOT_INVALID", `the snapshot cannot be read: ${reason}`);
}
