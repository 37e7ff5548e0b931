import type { Socket } from "node:net";
import { ByteQueue } from "../../lib/collections/byte-queue.ts";

/** The private members of the client library's connection that handle replies. */
export interface ReplyReceiver {
	readonly socket?: Pick<Socket, "destroy">;
	/** The requests that are waiting for a reply, oldest first. */
	readonly pendingQueue: readonly { readonly request: { readonly header: { readonly type: number } } }[];
	onSocketData(bytes: Buffer): void;
}

/** Maximum size of a reply, as in ZooKeeper's own client. */
const replyBytesMax = 4 * 1024 * 1024;
const lengthBytes = 4;

/**
 * Passes only complete, valid replies to the client library, because a malformed one would make it throw an uncatchable
 * error or loop forever. After an invalid reply, closes the connection so that the library reconnects.
 */
export function guardReplies(connection: ReplyReceiver): void {
	const receive = connection.onSocketData;
	let currentSocket: ReplyReceiver["socket"];
	let isHandshakeDone = false;
	let received = new ByteQueue();
	/** The size of the next reply, or of its length prefix until that has arrived. */
	let neededBytes = lengthBytes;

	const discardReceived = () => {
		received = new ByteQueue();
		neededBytes = lengthBytes;
	};

	/** Returns the next reply with its length prefix, or undefined if it is not complete yet. */
	const takeReply = (): Buffer | undefined => {
		if (received.sizeBytes < neededBytes) return undefined;

		const all = received.takeAll();
		const size = all.readInt32BE(0);
		if (size < 0 || size > replyBytesMax) throw new RangeError(`invalid reply size of ${size} bytes`);

		const end = lengthBytes + size;
		const isComplete = end <= all.length;
		received.push(isComplete ? all.subarray(end) : all);
		neededBytes = isComplete ? lengthBytes : end;
		return isComplete ? all.subarray(0, end) : undefined;
	};

	connection.onSocketData = (bytes) => {
		const { socket } = connection;
		// After a reconnect, discard the bytes from the previous socket and expect a new handshake.
		if (socket !== currentSocket) {
			currentSocket = socket;
			isHandshakeDone = false;
			discardReceived();
		}

		received.push(bytes);

		try {
			for (let reply = takeReply(); reply !== undefined; reply = takeReply()) {
				const pendingOpcode = isHandshakeDone ? connection.pendingQueue[0]?.request.header.type : undefined;
				checkReply(reply, pendingOpcode, isHandshakeDone);
				isHandshakeDone = true;
				receive.call(connection, reply);
			}
		} catch {
			discardReceived();
			socket?.destroy();
		}
	};
}

/** The opcodes that are needed to check the length fields in replies. */
const opcodes = { error: -1, create: 1, remove: 2, read: 4, list: 12, transaction: 14 } as const;
const headerBytes = 16;

/**
 * Throws a `RangeError` if a length field in the reply is impossible. Replies do not state their type, but they arrive
 * in order, so `type` is the opcode of the oldest pending request.
 */
function checkReply(reply: Buffer, type: number | undefined, isHandshakeDone: boolean): void {
	const reader = new LengthReader(reply, lengthBytes);
	if (!isHandshakeDone) {
		// The handshake reply contains the protocol version, the timeout, the session ID and the session's password.
		reader.skip(headerBytes);
		reader.skipBuffer();
		return;
	}

	// The header consists of the request ID, an 8-byte transaction ID and an error code. A negative request ID marks a
	// ping or a notification, and a failure has no body, so neither needs more checks.
	const isResponse = reader.readInt32() >= 0;
	reader.skip(headerBytes - 2 * lengthBytes);
	const isFailure = reader.readInt32() !== 0;
	if (!isResponse || isFailure) return;

	if (type === opcodes.create || type === opcodes.read) reader.skipBuffer();
	else if (type === opcodes.list) for (let names = reader.readInt32(); names > 0; names--) reader.skipBuffer();
	else if (type === opcodes.transaction) checkTransaction(reader);
}

/** Checks the results of a transaction. Each begins with its opcode, a flag that marks the end, and an error code. */
function checkTransaction(reader: LengthReader): void {
	for (;;) {
		const type = reader.readInt32();
		const isEnd = reader.readByte() === 1;
		reader.readInt32();
		if (isEnd) return;

		if (type === opcodes.create) reader.skipBuffer();
		else if (type === opcodes.error) reader.readInt32();
		else if (type !== opcodes.remove) throw new RangeError(`unexpected result type ${type}`);
	}
}

/** Steps through the fields of a reply, and throws a `RangeError` if one extends past its end. */
class LengthReader {
	readonly #reply: Buffer;
	#offset: number;

	constructor(reply: Buffer, offset: number) {
		this.#reply = reply;
		this.#offset = offset;
	}

	readInt32(): number {
		const value = this.#reply.readInt32BE(this.#offset);
		this.#offset += 4;
		return value;
	}

	readByte(): number {
		return this.#reply.readUInt8(this.#offset++);
	}

	/** Skips a length-prefixed buffer or string. A length of -1 stands for null. */
	skipBuffer(): void {
		const length = this.readInt32();
		if (length < -1) throw new RangeError(`invalid length ${length}`);
		this.skip(Math.max(0, length));
	}

	skip(count: number): void {
		this.#offset += count;
		if (this.#offset > this.#reply.length) throw new RangeError("the reply is too short");
	}
}
