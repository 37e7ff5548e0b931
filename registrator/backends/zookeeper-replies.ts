import type { Socket } from "node:net";

/** The parts of the package's connection that receive replies. They are private in the package. */
export interface ReplyReceiver {
	readonly socket?: Pick<Socket, "destroy">;
	/** The requests that wait for a reply, in order. */
	readonly pendingQueue: readonly { readonly request: { readonly header: { readonly type: number } } }[];
	onSocketData(bytes: Buffer): void;
}

/** Maximum size of a reply, as in ZooKeeper's own client. */
const replyBytesMax = 4 * 1024 * 1024;
const lengthBytes = 4;

/**
 * Passes only whole and valid replies to the package. Others would throw where nothing can catch it, or never end. After an invalid one,
 * closes the connection; the package then connects again.
 */
export function guardReplies(connection: ReplyReceiver): void {
	const receive = connection.onSocketData;
	let current: ReplyReceiver["socket"];
	let isConnected = false;
	let chunks: Buffer[] = [];
	let received = 0;

	/** Returns the size of the next reply with its length, or undefined if it is not known yet. */
	const nextSize = (): number | undefined => {
		if (received < lengthBytes) return undefined;
		if ((chunks[0] as Buffer).length < lengthBytes) chunks = [Buffer.concat(chunks)];
		const size = (chunks[0] as Buffer).readInt32BE(0);
		if (size < 0 || size > replyBytesMax) throw new RangeError(`a reply of ${size} bytes`);
		return lengthBytes + size;
	};

	connection.onSocketData = (bytes) => {
		const { socket } = connection;
		if (socket !== current) {
			current = socket;
			isConnected = false;
			chunks = [];
			received = 0;
		}
		chunks.push(bytes);
		received += bytes.length;
		try {
			for (let size = nextSize(); size !== undefined && size <= received; size = nextSize()) {
				const all = chunks.length === 1 ? (chunks[0] as Buffer) : Buffer.concat(chunks);
				const reply = all.subarray(0, size);
				chunks = [all.subarray(size)];
				received -= size;
				checkReply(reply, isConnected ? connection.pendingQueue[0]?.request.header.type : undefined, isConnected);
				isConnected = true;
				receive.call(connection, reply);
			}
		} catch {
			chunks = [];
			received = 0;
			socket?.destroy();
		}
	};
}

/** The types of requests whose replies have lengths. */
const types = { error: -1, create: 1, remove: 2, read: 4, list: 12, transaction: 14 } as const;
const headerBytes = 16;

/** Throws a `RangeError` if a length in a reply is impossible. `type` is that of the oldest request without a reply. */
function checkReply(reply: Buffer, type: number | undefined, isConnected: boolean): void {
	const reader = new LengthReader(reply, lengthBytes);
	if (!isConnected) {
		// Version, time-out and number of the session, and its password.
		reader.skip(headerBytes);
		reader.bytes();
		return;
	}
	const isResponse = reader.number() >= 0;
	reader.skip(headerBytes - 2 * lengthBytes);
	const isFailure = reader.number() !== 0;
	if (!isResponse || isFailure) return;
	if (type === types.create || type === types.read) reader.bytes();
	else if (type === types.list) for (let names = reader.number(); names > 0; names--) reader.bytes();
	else if (type === types.transaction) checkTransaction(reader);
}

function checkTransaction(reader: LengthReader): void {
	for (;;) {
		const type = reader.number();
		const isEnd = reader.byte() === 1;
		reader.number();
		if (isEnd) return;
		if (type === types.create) reader.bytes();
		else if (type === types.error) reader.number();
		else if (type !== types.remove) throw new RangeError(`an answer of type ${type}`);
	}
}

class LengthReader {
	readonly #reply: Buffer;
	#at: number;

	constructor(reply: Buffer, at: number) {
		this.#reply = reply;
		this.#at = at;
	}

	number(): number {
		const value = this.#reply.readInt32BE(this.#at);
		this.#at += 4;
		return value;
	}

	byte(): number {
		return this.#reply.readUInt8(this.#at++);
	}

	/** Skips bytes or a text with their length, which is -1 if there are none. */
	bytes(): void {
		const length = this.number();
		if (length < -1) throw new RangeError(`a length of ${length}`);
		this.skip(Math.max(0, length));
	}

	skip(count: number): void {
		this.#at += count;
		if (this.#at > this.#reply.length) throw new RangeError("the reply is too short");
	}
}
