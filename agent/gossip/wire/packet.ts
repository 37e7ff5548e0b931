import { decrypt, encrypt } from "./encryption.ts";
import {
	additionalData,
	checkCrc,
	compressMessage,
	decompressMessage,
	type Framing,
	labelHeader,
	makeCompound,
	malformedGossip,
	skipLabel,
	splitCompound,
	withCrc,
} from "./framing.ts";
import { messageType } from "./messages.ts";

/**
 * Maximum size of a packet's decompressed content. No UDP packet is larger, so a real member never compresses more than
 * this into one packet.
 */
const decompressedBytesMax = 65_536;
/**
 * Maximum depth of nested wrappers. A real packet has up to three (checksum, compression, compound); one more is
 * allowed.
 */
const nestingMax = 4;
/** Maximum number of messages in one packet. */
const messagesMax = 1024;

/**
 * Encodes one or more messages (with their type bytes) as a UDP packet. The layers are, from the inside out: compound
 * (for several messages), compression, checksum, encryption and label. Each layer is optional.
 */
export function encodePacket(
	messages: readonly Uint8Array[],
	framing: Framing,
	options: { readonly crc: boolean },
): Uint8Array {
	let packet = messages.length === 1 ? (messages[0] as Uint8Array) : makeCompound(messages);
	if (framing.compress) {
		const compressed = compressMessage(packet);
		if (compressed.length < packet.length) packet = compressed;
	}

	if (options.crc) packet = withCrc(packet);
	if (framing.keyring !== undefined && framing.verifyOutgoing)
		packet = encrypt(packet, framing.keyring, additionalData(framing.label), framing.random);

	if (framing.label === "") return packet;
	const label = labelHeader(framing.label);
	const labelled = new Uint8Array(label.length + packet.length);
	labelled.set(label);
	labelled.set(packet, label.length);
	return labelled;
}

/**
 * Returns the unwrapped messages of a packet. Fails (`GOSSIP_LABEL`, `GOSSIP_PACKET`, `LZW_INVALID`, `MSGPACK_*`) if
 * the packet is malformed, belongs to another pool or exceeds the limits above. The caller then drops the whole packet.
 */
export function decodePacket(packet: Uint8Array, framing: Framing): readonly Uint8Array[] {
	const unlabelled = packet.subarray(skipLabel(packet, framing.label));
	const messages: Uint8Array[] = [];
	unwrap(decryptPacket(unlabelled, framing), messages, nestingMax, { remainingBytes: decompressedBytesMax });
	return messages;
}

/** Decrypts a packet. If no key works and `verifyIncoming` is off, the packet is assumed to be unencrypted. */
function decryptPacket(packet: Uint8Array, { keyring, label, verifyIncoming }: Framing): Uint8Array {
	if (keyring === undefined) return packet;
	const plain = decrypt(packet, keyring, additionalData(label));
	if (plain !== undefined) return plain;
	if (verifyIncoming) throw malformedGossip("none of our keys can decrypt the packet");
	return packet;
}

/**
 * Recursively removes the checksum, compression and compound wrappers, and appends the inner messages to `messages`.
 * `budget` limits the total decompressed size of the whole packet.
 */
function unwrap(
	message: Uint8Array,
	messages: Uint8Array[],
	nestingLeft: number,
	budget: { remainingBytes: number },
): void {
	const type = message[0];
	if (type === undefined) throw malformedGossip("empty message");

	const isWrapper = type === messageType.hasCrc || type === messageType.compress || type === messageType.compound;
	if (!isWrapper) {
		if (messages.length >= messagesMax) throw malformedGossip(`more than ${messagesMax} messages in a packet`);
		messages.push(message);
		return;
	}

	if (nestingLeft === 0) throw malformedGossip("wrappers are nested too deeply");
	const body = message.subarray(1);
	if (type === messageType.hasCrc) unwrap(checkCrc(body), messages, nestingLeft - 1, budget);
	else if (type === messageType.compound)
		for (const part of splitCompound(body)) unwrap(part, messages, nestingLeft - 1, budget);
	else {
		const plain = decompressMessage(body, budget.remainingBytes);
		budget.remainingBytes -= plain.length;
		unwrap(plain, messages, nestingLeft - 1, budget);
	}
}
