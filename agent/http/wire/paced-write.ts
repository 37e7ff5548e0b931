import type { Writable } from "node:stream";
import { Fifo } from "../../util/fair-queue/index.ts";
import { afterOtherTasks } from "./after-others.ts";
import { contentPieces, type EncodedBody } from "./encode-body.ts";

/** Responses up to this size are written in one piece. */
const smallBytesMax = 512 * 1024;
/** Amount of data that is written in one turn of the event loop. The kernel copies this much in about a millisecond. */
const bytesPerTurn = 2 * 1024 * 1024;
/**
 * Amount of data that is written to one client at a time. The rest of a pending write is copied to the kernel whenever
 * the client reads, outside of our pacing, so this must be small in case there are many clients.
 */
const bytesPerWrite = 512 * 1024;
/** Maximum total size of the large responses that are being sent. A response that several clients share counts once. */
const sendingBytesMax = 512 * 1024 * 1024;

/** A large response that is being sent. */
interface Transfer {
	readonly destination: Writable;
	/** The socket underneath `destination`, or `destination` itself. */
	readonly connection: Writable;
	readonly body: EncodedBody;
	readonly parts: readonly (string | Uint8Array)[];
	readonly onEnd: () => void;
	/** Called when the connection closes. */
	readonly onClose: () => void;
	// Whether the transfer has ended and no longer counts towards the memory limit.
	isReleased: boolean;
	/** The index of the part that is being written, and how many of its bytes have been written. */
	part: number;
	offset: number;
}

/** The number of clients that each response is being sent to, keyed by the first part of the response. */
const clientCounts = new Map<unknown, number>();
let sendingBytes = 0;
/** The transfers whose previous write has completed, in the order in which they continue. */
const readyTransfers = new Fifo<Transfer>();
let isScheduled = false;

/** Returns whether to send a body with `writePaced`. */
export function isLarge({ byteLength }: EncodedBody): boolean {
	return byteLength > smallBytesMax;
}

/**
 * Returns whether the memory limit allows sending this body. If no other large response is being sent, any size is
 * allowed. A body that is already being sent to another client needs no additional memory.
 */
export function hasRoomFor(body: EncodedBody): boolean {
	const isAllowed = !isLarge(body) || sendingBytes === 0 || sendingBytes + body.byteLength <= sendingBytesMax;
	return isAllowed || clientCounts.has(bodyKey(body));
}

/**
 * Writes a large response in pieces, and lets other tasks and other responses run in between. Otherwise, the kernel
 * would copy megabytes at a time for each client, and a hundred clients with large responses would block the event
 * loop.
 *
 * Calls `onEnd` when everything has been written, but not if the connection fails. `connection` is the socket
 * underneath `destination`. Its `close` event is needed because node:http does not always call back for data that it
 * can no longer send.
 */
export function writePaced(
	destination: Writable,
	body: EncodedBody,
	onEnd: () => void,
	{ connection = destination }: { readonly connection?: Writable } = {},
): void {
	const count = clientCounts.get(bodyKey(body)) ?? 0;
	clientCounts.set(bodyKey(body), count + 1);
	if (count === 0) sendingBytes += body.byteLength;

	const transfer: Transfer = {
		destination,
		connection,
		body,
		parts: contentPieces(body.content),
		onEnd,
		part: 0,
		offset: 0,
		isReleased: false,
		onClose: () => release(transfer),
	};

	connection.once("close", transfer.onClose);
	scheduleWrite(transfer);
}

/** Ends a transfer. The body stops counting towards the memory limit once its last transfer has ended. */
function release(transfer: Transfer): void {
	if (transfer.isReleased) return;
	transfer.isReleased = true;
	const { body, connection, onClose } = transfer;
	connection.off("close", onClose);

	const count = clientCounts.get(bodyKey(body)) ?? 1;
	if (count > 1) {
		clientCounts.set(bodyKey(body), count - 1);
		return;
	}

	clientCounts.delete(bodyKey(body));
	sendingBytes -= body.byteLength;
}

/**
 * Identifies a body by its first buffer, because clients that share the data may have different `EncodedBody` objects.
 */
function bodyKey({ content }: EncodedBody): unknown {
	return contentPieces(content)[0];
}

function scheduleWrite(transfer: Transfer): void {
	readyTransfers.push(transfer);
	if (isScheduled) return;
	isScheduled = true;
	afterOtherTasks(writeBatch);
}

function writeBatch(): void {
	for (let remainingBytes = bytesPerTurn; remainingBytes > 0; remainingBytes -= bytesPerWrite) {
		const transfer = readyTransfers.shift();
		if (transfer === undefined) break;
		writeNext(transfer);
	}

	isScheduled = readyTransfers.length > 0;
	if (isScheduled) afterOtherTasks(writeBatch);
}

/**
 * Writes the transfer's next bytes, or completes it if none are left. It is scheduled again when the write has
 * finished.
 */
function writeNext(transfer: Transfer): void {
	const { destination, connection, onEnd } = transfer;
	if (transfer.isReleased || connection.destroyed || destination.destroyed || !destination.writable) {
		release(transfer);
		return;
	}

	const pieces: Uint8Array[] = [];
	for (let remainingBytes = bytesPerWrite; remainingBytes > 0; ) {
		const piece = takePiece(transfer, remainingBytes);
		if (piece === undefined) break;
		pieces.push(piece);
		remainingBytes -= piece.length;
	}

	const last = pieces.pop();
	if (last === undefined) {
		release(transfer);
		onEnd();
		return;
	}

	// Cork the stream, so that everything is written in one system call.
	destination.cork();
	for (const piece of pieces) destination.write(piece);
	destination.write(last, (error) => {
		if (error === null || error === undefined) scheduleWrite(transfer);
		else release(transfer);
	});
	destination.uncork();
}

/**
 * Returns up to `sizeMax` bytes of the current part and advances the position. Returns undefined at the end of the
 * body.
 */
function takePiece(transfer: Transfer, sizeMax: number): Uint8Array | undefined {
	const part = transfer.parts[transfer.part];
	if (part === undefined) return undefined;

	const bytes = typeof part === "string" ? Buffer.from(part) : part;
	const piece = bytes.subarray(transfer.offset, transfer.offset + sizeMax);

	transfer.offset += piece.length;
	if (transfer.offset >= bytes.length) {
		transfer.part++;
		transfer.offset = 0;
	}
	return piece;
}
