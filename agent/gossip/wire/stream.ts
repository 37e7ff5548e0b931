import { concatBytes } from "../../../lib/collections/bytes.ts";
import { errorCode } from "../../../lib/errors.ts";
import { decode, encode, Reader, Writer } from "../../../lib/msgpack/index.ts";
import { decrypt, encrypt, encryptionFailures } from "./encryption.ts";
import {
	additionalData,
	compressMessage,
	decompressMessage,
	type Framing,
	labelHeader,
	malformedGossip,
	skipLabel,
} from "./framing.ts";
import type { Keyring } from "./keyring.ts";
import {
	type Ack,
	ack,
	messageType,
	type NodeState,
	nodeState,
	type Ping,
	ping,
	pushPullHeader,
	streamError,
	userMessageHeader,
} from "./messages.ts";

/** Maximum size of an encrypted frame, a decompressed message or a plain message on a stream. */
const streamSizeBytesMax = 20 * 1024 * 1024;
/** Maximum number of nodes in one push/pull. */
const nodesMax = 100_000;

/** A member's full state, which two members exchange when one of them joins and periodically afterwards. */
export interface PushPull {
	readonly kind: "pushPull";
	/** Whether the exchange is part of a join. */
	readonly join: boolean;
	readonly nodes: readonly NodeState[];
	/** Serf's state, which memberlist treats as opaque bytes. */
	readonly userState: Uint8Array;
}

/**
 * A message on a stream, which is a TCP connection between two members. Each side sends at most one message.
 *
 * - `pushPull`: the sender's full state.
 * - `ping`, `ack`: a health probe and its reply, used when UDP gets no reply.
 * - `user`: a message for the layer above memberlist.
 * - `error`: the reason why the sender rejected the other side's message.
 */
export type StreamMessage =
	| PushPull
	| { readonly kind: "ping"; readonly ping: Ping }
	| { readonly kind: "ack"; readonly ack: Ack }
	| { readonly kind: "user"; readonly message: Uint8Array }
	| { readonly kind: "error"; readonly text: string };

/** The header of an encrypted frame consists of the type byte and a 32-bit length. */
const frameHeaderBytes = 5;
/** The bytes that encryption adds to a message: the version (1), the nonce (12) and the authentication tag (16). */
const encryptionOverheadBytes = 1 + 12 + 16;

/** Encodes a message for a stream, compressing and encrypting it as `framing` specifies. */
export function encodeStream(message: StreamMessage, framing: Framing): Uint8Array {
	const plain = encodeMessage(message);
	const body = framing.compress ? compressMessage(plain) : plain;
	const label = labelHeader(framing.label);
	const { keyring, verifyOutgoing } = framing;
	return concatBytes([label, keyring !== undefined && verifyOutgoing ? encryptFrame(body, keyring, framing) : body]);
}

function encodeMessage(message: StreamMessage): Uint8Array {
	switch (message.kind) {
		case "pushPull": {
			const header = { Nodes: message.nodes.length, UserStateLen: message.userState.length, Join: message.join };
			const writer = new Writer(256 * (1 + message.nodes.length) + message.userState.length);
			writer.appendByte(messageType.pushPull);
			pushPullHeader.write(writer, header);
			for (const state of message.nodes) nodeState.write(writer, state);
			writer.append(message.userState);
			return writer.finish();
		}
		case "ping":
			return encode(ping, message.ping, messageType.ping);
		case "ack":
			return encode(ack, message.ack, messageType.ack);
		case "user": {
			const header = encode(userMessageHeader, { UserMsgLen: message.message.length }, messageType.user);
			return concatBytes([header, message.message]);
		}
		case "error":
			return encode(streamError, { Error: message.text }, messageType.error);
	}
}

/**
 * Encrypts a message into a frame, which consists of the header and the encrypted message. The header and the label are
 * authenticated as additional data.
 */
function encryptFrame(body: Uint8Array, keyring: Keyring, { label, random }: Framing): Uint8Array {
	const header = new Uint8Array(frameHeaderBytes);
	header[0] = messageType.encrypt;
	new DataView(header.buffer).setUint32(1, body.length + encryptionOverheadBytes);
	return concatBytes([header, encrypt(body, keyring, concatBytes([header, additionalData(label)]), random)]);
}

/**
 * Collects the chunks of a stream until its message is complete. Each byte is processed a bounded number of times,
 * however small the chunks are.
 */
export class StreamReader {
	readonly #framing: Framing;
	#buffer: Uint8Array = new Uint8Array();
	#size = 0;
	#plainParser: PlainParser | undefined;

	constructor(framing: Framing) {
		this.#framing = framing;
	}

	/**
	 * Adds a chunk and returns the message once it is complete. Fails with the same errors as `decodePacket`, after which
	 * the caller must close the stream.
	 */
	push(chunk: Uint8Array): StreamMessage | undefined {
		this.#append(chunk);
		const received = this.#buffer.subarray(0, this.#size);
		const label = labelHeader(this.#framing.label);
		const isLabelIncomplete = received.length < label.length && received[0] === messageType.hasLabel;
		if (received.length === 0 || isLabelIncomplete) return undefined;

		const start = skipLabel(received, this.#framing.label);
		const first = received[start];
		if (first === undefined) return undefined;

		const { keyring, verifyIncoming } = this.#framing;
		if (first === messageType.encrypt) {
			if (keyring === undefined) throw malformedGossip(encryptionFailures.notConfigured);
			const body = this.#decryptFrame(received.subarray(start));
			return body === undefined ? undefined : parseCompleteBody(body);
		}

		if (keyring !== undefined && verifyIncoming) throw malformedGossip(encryptionFailures.notEncrypted);
		if (first === messageType.compress) return unlessTruncated(() => parseCompleteBody(received.subarray(start)));

		this.#plainParser ??= new PlainParser(start);
		return this.#plainParser.parse(received);
	}

	#append(chunk: Uint8Array): void {
		const newSize = this.#size + chunk.length;
		// The extra 512 bytes leave room for the label and the frame header.
		if (newSize > streamSizeBytesMax + 512) throw malformedGossip(`the stream exceeds ${streamSizeBytesMax} bytes`);

		if (this.#size === 0) {
			// Most messages arrive in one chunk, which is used without copying.
			this.#buffer = chunk;
			this.#size = newSize;
			return;
		}

		if (newSize > this.#buffer.length) {
			const grown = new Uint8Array(Math.max(newSize, this.#buffer.length * 2));
			grown.set(this.#buffer.subarray(0, this.#size));
			this.#buffer = grown;
		}
		this.#buffer.set(chunk, this.#size);
		this.#size = newSize;
	}

	/** Returns the frame's decrypted content, or undefined while the frame is incomplete. */
	#decryptFrame(framed: Uint8Array): Uint8Array | undefined {
		const { keyring, label } = this.#framing;
		if (keyring === undefined || framed.length < frameHeaderBytes) return undefined;

		const size = new DataView(framed.buffer, framed.byteOffset).getUint32(1);
		if (size > streamSizeBytesMax) throw malformedGossip(`encrypted frame is too large (${size} bytes)`);
		if (framed.length < frameHeaderBytes + size) return undefined;

		const additional = concatBytes([framed.subarray(0, frameHeaderBytes), additionalData(label)]);
		const plain = decrypt(framed.subarray(frameHeaderBytes, frameHeaderBytes + size), keyring, additional);
		if (plain === undefined) throw malformedGossip(`${encryptionFailures.wrongKey} the stream`);
		return plain;
	}
}

/** Parses a body that has arrived in full, decompressing it if necessary. */
function parseCompleteBody(body: Uint8Array): StreamMessage {
	const plain = body[0] === messageType.compress ? decompressMessage(body.subarray(1), streamSizeBytesMax) : body;
	const message = new PlainParser(0).parse(plain);
	if (message === undefined) throw malformedGossip("truncated message on a stream");
	return message;
}

/**
 * Parses a message that is neither encrypted nor compressed. It remembers the nodes of a push/pull that it has already
 * read, so that parsing resumes there when the next chunk arrives.
 */
class PlainParser {
	readonly #start: number;
	readonly #nodes: NodeState[] = [];
	#offset = 0;
	#header: { readonly Nodes: number; readonly UserStateLen: number; readonly Join: boolean } | undefined;

	constructor(start: number) {
		this.#start = start;
	}

	/** Returns the message, or undefined if it is still incomplete. `received` holds all bytes of the stream so far. */
	parse(received: Uint8Array): StreamMessage | undefined {
		const type = received[this.#start];
		if (type === undefined) return undefined;

		const body = received.subarray(this.#start + 1);
		return unlessTruncated(() => {
			switch (type) {
				case messageType.pushPull:
					return this.#parsePushPull(body);
				case messageType.ping:
					return { kind: "ping", ping: decode(ping, body) };
				case messageType.ack:
					return { kind: "ack", ack: decode(ack, body) };
				case messageType.error:
					return { kind: "error", text: decode(streamError, body).Error };
				case messageType.user:
					return parseUserMessage(body);
				default:
					throw malformedGossip(`unknown message type ${type} on a stream`);
			}
		});
	}

	#parsePushPull(body: Uint8Array): PushPull | undefined {
		const reader = new Reader(body, this.#offset);
		if (this.#header === undefined) {
			this.#header = pushPullHeader.read(reader);
			this.#offset = reader.offset;
			const { Nodes, UserStateLen } = this.#header;
			if (Nodes < 0 || Nodes > nodesMax) throw malformedGossip(`invalid node count in push/pull: ${Nodes}`);
			if (UserStateLen < 0 || UserStateLen > streamSizeBytesMax)
				throw malformedGossip(`invalid user state length: ${UserStateLen}`);
		}

		while (this.#nodes.length < this.#header.Nodes) {
			this.#nodes.push(nodeState.read(reader));
			this.#offset = reader.offset;
		}

		const end = this.#offset + this.#header.UserStateLen;
		if (body.length < end) return undefined;
		return {
			kind: "pushPull",
			join: this.#header.Join,
			nodes: this.#nodes,
			userState: body.subarray(this.#offset, end),
		};
	}
}

function parseUserMessage(body: Uint8Array): StreamMessage | undefined {
	const reader = new Reader(body);
	const { UserMsgLen } = userMessageHeader.read(reader);
	if (UserMsgLen < 0 || UserMsgLen > streamSizeBytesMax)
		throw malformedGossip(`invalid user message length: ${UserMsgLen}`);

	const end = reader.offset + UserMsgLen;
	return body.length < end ? undefined : { kind: "user", message: body.subarray(reader.offset, end) };
}

/** Returns the result of `read`, or undefined if it ran out of bytes. */
function unlessTruncated<T>(read: () => T | undefined): T | undefined {
	try {
		return read();
	} catch (error) {
		if (errorCode(error) === "MSGPACK_TRUNCATED") return undefined;
		throw error;
	}
}
