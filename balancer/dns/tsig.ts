/**
 * Signs DNS messages with a shared secret, and verifies the replies (TSIG, RFC 8945).
 *
 * The signature is a TSIG record at the end of the message. Like every record, it begins with a name, followed by 10
 * bytes for the type, class, TTL and data length. Its data consists of these fields, with their sizes in bytes:
 * algorithm name, time signed (6), fudge (2), MAC size (2), MAC, original message ID (2), error (2), and the length of
 * any other data (2).
 */

import { createHmac, timingSafeEqual } from "node:crypto";
import { headerBytes, skipName } from "./message.ts";

export interface TsigKey {
	readonly name: string;
	/** Such as `hmac-sha256`. */
	readonly algorithm: string;
	readonly secret: Buffer;
}

const tsigType = 250;
/** The "fudge" is the difference between the two clocks that is tolerated. */
const fudgeSeconds = 300;
/** The offset of the header field that counts the records in the additional section. */
const additionalCountAt = 10;
/** The class ANY and a TTL of 0. */
const classAndTtl = Buffer.from([0, 255, 0, 0, 0, 0]);
const badTimeMessage = "BADTIME: the server's clock and this machine's differ by more than five minutes";

/** Appends a TSIG record to a message. The returned `mac` is needed to verify the reply. */
export function signMessage(
	unsigned: Buffer,
	key: TsigKey,
	nowMs: number,
): { readonly message: Buffer; readonly mac: Buffer } {
	const times = Buffer.concat([encodeInteger(Math.floor(nowMs / 1_000), 6), encodeInteger(fudgeSeconds)]);
	// An error code of 0, and no other data.
	const noError = Buffer.alloc(4);
	const mac = computeMac(key, [unsigned], [times, noError]);

	const messageId = unsigned.subarray(0, 2);
	const data = Buffer.concat([encodeName(key.algorithm), times, withLengthPrefix(mac), messageId, noError]);
	const message = Buffer.concat([
		unsigned,
		encodeName(key.name),
		encodeInteger(tsigType),
		classAndTtl,
		withLengthPrefix(data),
	]);
	message.writeUInt16BE(unsigned.readUInt16BE(additionalCountAt) + 1, additionalCountAt);
	return { message, mac };
}

/**
 * Returns true if the reply has a valid signature, and false if it is unsigned. Throws if its signature is invalid, or
 * if the server has rejected our signature.
 */
export function verifyReply(reply: Buffer, key: TsigKey, requestMac: Buffer, nowMs: number): boolean {
	const start = lastAdditionalAt(reply);
	if (start === undefined || reply.readUInt16BE(skipName(reply, start)) !== tsigType) return false;

	const dataAt = skipName(reply, start) + 10;
	const timesAt = skipName(reply, dataAt);
	const macAt = timesAt + 10;
	const macEnd = macAt + reply.readUInt16BE(timesAt + 8);
	const error = reply.readUInt16BE(macEnd + 2);
	if (error !== 0) throw new Error(describeTsigError(error, key));

	// Rebuild the message as it was before signing: without the TSIG record, and with its original ID.
	const unsigned = Buffer.from(reply.subarray(0, start));
	unsigned.writeUInt16BE(reply.readUInt16BE(macEnd), 0);
	unsigned.writeUInt16BE(reply.readUInt16BE(additionalCountAt) - 1, additionalCountAt);

	const times = reply.subarray(timesAt, timesAt + 8);
	const errorAndOtherData = reply.subarray(macEnd + 2);
	const expected = computeMac(key, [withLengthPrefix(requestMac), unsigned], [times, errorAndOtherData]);
	const mac = reply.subarray(macAt, macEnd);
	if (mac.length !== expected.length || !timingSafeEqual(mac, expected))
		throw new Error("its reply has an invalid signature");

	const clockSkewSeconds = Math.abs(nowMs / 1_000 - reply.readUIntBE(timesAt, 6));
	const replyFudgeSeconds = reply.readUInt16BE(timesAt + 6);
	if (clockSkewSeconds > replyFudgeSeconds) throw new Error(badTimeMessage);
	return true;
}

/**
 * Describes a TSIG error code. The message omits the key's name, because users sometimes put the secret there by
 * mistake.
 */
function describeTsigError(error: number, { algorithm }: TsigKey): string {
	if (error === 16) return "BADSIG: the server rejected the signature; check RFC2136_TSIG_SECRET";
	if (error === 17)
		return `BADKEY: the server does not accept this key with ${algorithm}; check RFC2136_TSIG_KEY, RFC2136_TSIG_ALGORITHM and the key's permissions`;
	return error === 18 ? badTimeMessage : `the server rejected the signature with TSIG error ${error}`;
}

/** Returns the offset of the last record in the additional section, or undefined if that section is empty. */
function lastAdditionalAt(message: Buffer): number | undefined {
	// The header has the record count of each section at these offsets.
	const [questions = 0, answers = 0, authorities = 0, additionals = 0] = [4, 6, 8, 10].map((at) =>
		message.readUInt16BE(at),
	);
	if (additionals === 0) return undefined;

	// Skip the questions (a name and 4 bytes each), and then every record but the last.
	let at = headerBytes;
	for (let left = questions; left > 0; left--) at = skipName(message, at) + 4;
	for (let left = answers + authorities + additionals; left > 1; left--) {
		const lengthAt = skipName(message, at) + 8;
		at = lengthAt + 2 + message.readUInt16BE(lengthAt);
	}
	return at;
}

function computeMac(
	{ name, algorithm, secret }: TsigKey,
	message: readonly Buffer[],
	fields: readonly Buffer[],
): Buffer {
	const signed = Buffer.concat([...message, encodeName(name), classAndTtl, encodeName(algorithm), ...fields]);
	return createHmac(algorithm.replace("hmac-", ""), secret).update(signed).digest();
}

function encodeName(name: string): Buffer {
	return Buffer.concat(
		[...name.split("."), ""].flatMap((label) => [encodeInteger(label.length, 1), Buffer.from(label)]),
	);
}

function withLengthPrefix(bytes: Buffer): Buffer {
	return Buffer.concat([encodeInteger(bytes.length), bytes]);
}

function encodeInteger(value: number, length = 2): Buffer {
	const bytes = Buffer.alloc(length);
	bytes.writeUIntBE(value, 0, length);
	return bytes;
}
