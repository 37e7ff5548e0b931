import { crc32 } from "../../../lib/checksum/index.ts";
import type { Random } from "../../../lib/env/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { decode, encode } from "../../../lib/msgpack/index.ts";
import { encryptionOverheadBytes } from "./encryption.ts";
import type { Keyring } from "./keyring.ts";
import { compress, decompress } from "./lzw.ts";
import { compressed, messageType } from "./messages.ts";

/**
 * Describes how a pool wraps its packets and streams: with a label, encryption and compression. All members must have
 * the same label and share a key. Callers must not cache the keys and settings, because they may change while the pool
 * is open.
 */
export interface Framing {
	readonly random: Random;
	/**
	 * A name of at most 255 bytes that precedes each packet, to keep pools apart. It is empty in Serf's and Consul's
	 * pools.
	 */
	readonly label: string;
	/** Undefined in a pool without encryption. */
	readonly keyring: Keyring | undefined;
	/** Whether to drop messages that are not encrypted; has no effect without a keyring. */
	readonly verifyIncoming: boolean;
	/** Whether to encrypt sent messages; has no effect without a keyring. */
	readonly verifyOutgoing: boolean;
	readonly compress: boolean;
}

const labelEncoder = new TextEncoder();

/**
 * Returns the unencrypted header that carries the label: the type byte `hasLabel`, the label's length, and the label.
 * The header is empty if there is no label.
 */
export function labelHeader(label: string): Uint8Array {
	if (label === "") return new Uint8Array();
	const encoded = labelEncoder.encode(label);
	return Uint8Array.of(messageType.hasLabel, encoded.length, ...encoded);
}

/** Returns the offset just past the label. Fails with `GOSSIP_LABEL` if the label is not ours. */
export function skipLabel(wrapped: Uint8Array, label: string): number {
	const header = labelHeader(label);
	const isLabelled = wrapped[0] === messageType.hasLabel;
	const expectsLabel = header.length > 0;
	if (isLabelled !== expectsLabel || header.some((byte, at) => wrapped[at] !== byte))
		throw new DiscoError(
			"GOSSIP_LABEL",
			`the packet belongs to another pool: its label is not ${JSON.stringify(label)}`,
		);
	return header.length;
}

/** Returns the label as AES-GCM additional data, so that it is authenticated although it is not encrypted. */
export function additionalData(label: string): Uint8Array {
	return labelEncoder.encode(label);
}

/** Returns the maximum number of bytes that the label and encryption add to a packet. */
export function overheadBytes({ label, keyring, verifyOutgoing }: Framing): number {
	return labelHeader(label).length + (keyring !== undefined && verifyOutgoing ? encryptionOverheadBytes : 0);
}

/** Compresses a message and wraps it in a `compress` message. */
export function compressMessage(message: Uint8Array): Uint8Array {
	return encode(compressed, { Algo: 0, Buf: compress(message) }, messageType.compress);
}

/**
 * Unwraps a `compress` message, given its body without the type byte. Fails with `LZW_INVALID`, `MSGPACK_*` or
 * `GOSSIP_PACKET`.
 */
export function decompressMessage(body: Uint8Array, sizeBytesMax: number): Uint8Array {
	const { Algo, Buf } = decode(compressed, body);
	if (Algo !== 0) throw malformedGossip(`unknown compression algorithm ${Algo}`);
	return decompress(Buf ?? new Uint8Array(), sizeBytesMax);
}

/** Prefixes a message with the `hasCrc` type byte and its checksum. */
export function withCrc(message: Uint8Array): Uint8Array {
	const wrapped = new Uint8Array(5 + message.length);
	wrapped[0] = messageType.hasCrc;
	new DataView(wrapped.buffer).setUint32(1, crc32(message));
	wrapped.set(message, 5);
	return wrapped;
}

/**
 * Verifies the checksum and returns the message that follows it. `body` excludes the type byte. Fails with
 * `GOSSIP_PACKET`.
 */
export function checkCrc(body: Uint8Array): Uint8Array {
	if (body.length < 4) throw malformedGossip("truncated checksum");
	const expected = new DataView(body.buffer, body.byteOffset).getUint32(0);
	const message = body.subarray(4);
	if (crc32(message) !== expected) throw malformedGossip("checksum mismatch");
	return message;
}

/**
 * Joins at most 255 messages of at most 65,535 bytes each into a compound message: the type byte, the number of
 * messages, the two-byte length of each, and then the messages themselves.
 */
export function makeCompound(messages: readonly Uint8Array[]): Uint8Array {
	const size = messages.reduce((sum, message) => sum + 2 + message.length, 2);
	const compound = new Uint8Array(size);
	const view = new DataView(compound.buffer);
	compound[0] = messageType.compound;
	compound[1] = messages.length;

	let lengthAt = 2;
	let messageAt = 2 + 2 * messages.length;
	for (const message of messages) {
		view.setUint16(lengthAt, message.length);
		compound.set(message, messageAt);
		lengthAt += 2;
		messageAt += message.length;
	}
	return compound;
}

/**
 * Splits a compound message, given its body without the type byte. Like memberlist, it omits truncated messages. Fails
 * with `GOSSIP_PACKET`.
 */
export function splitCompound(body: Uint8Array): readonly Uint8Array[] {
	const count = body[0];
	if (count === undefined || body.length < 1 + 2 * count) throw malformedGossip("truncated compound message");

	const view = new DataView(body.buffer, body.byteOffset);
	const messages: Uint8Array[] = [];
	let at = 1 + 2 * count;
	for (let index = 0; index < count; index++) {
		const size = view.getUint16(1 + 2 * index);
		if (at + size > body.length) break;
		messages.push(body.subarray(at, at + size));
		at += size;
	}

	return messages;
}

export function malformedGossip(reason: string): DiscoError {
	return new DiscoError("GOSSIP_PACKET", `malformed gossip: ${reason}`);
}
