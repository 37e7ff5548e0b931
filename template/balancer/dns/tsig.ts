/** Signs DNS messages with a shared secret, and verifies the replies (RFC 8945). */
import { createHmac, timingSafeEqual } from "node:crypto";
import { headerBytes, skipName } from "./message.ts";

export interface TsigKey {
	readonly name: string;
	/** Such as `hmac-sha256`. */
	readonly algorithm: string;
	readonly secret: Buffer;
}

const tsigType = 250;
const fudgeSeconds = 300;
const additionalCountAt = 10;
/** The class ANY and a TTL of 0. */
const classAndTtl = Buffer.from([0, 255, 0, 0, 0, 0]);
const badTimeMessage = "BADTIME: the server's clock and this machine's differ by more than five minutes";

export function signMessage(
	unsigned: Buffer,
	key: TsigKey,
	nowMs: number,
): { readonly message: Buffer; readonly mac: Buffer } {
	const times = Buffer.concat([encodeInteger(Math.floor(nowMs / 1_000), 6), encodeInteger(fudgeSeconds)]);
	const noError = Buffer.alloc(4);
	const mac = computeMac(key, [unsigned], [times, noError]);

	const data = Buffer.concat([wireName(key.algorithm), times, withLength(mac), unsigned.subarray(0, 2), noError]);
	const message = Buffer.concat([unsigned, wireName(key.name), encodeInteger(tsigType), classAndTtl, withLength(data)]);
	message.writeUInt16BE(unsigned.readUInt16BE(additionalCountAt) + 1, additionalCountAt);
	return { message, mac };
}

/**
 * Returns false if the reply is unsigned. Throws if its signature is invalid, or if the server has rejected our
 * signature.
 */
export function verifyReply(reply: Buffer, key: TsigKey, requestMac: Buffer, nowMs: number): boolean {
	const start = lastAdditionalAt(reply);
	if (start === undefined || reply.readUInt16BE(skipName(reply, start)) !== tsigType) return false;

	const timesAt = skipName(reply, skipName(reply, start) + 10);
	const macEnd = timesAt + 10 + reply.readUInt16BE(timesAt + 8);
	const error = reply.readUInt16BE(macEnd + 2);
	if (error !== 0) throw new Error(describeTsigError(error, key));

	const unsigned = Buffer.from(reply.subarray(0, start));
	unsigned.writeUInt16BE(reply.readUInt16BE(macEnd), 0);
	unsigned.writeUInt16BE(reply.readUInt16BE(additionalCountAt) - 1, additionalCountAt);
	const mac = reply.subarray(timesAt + 10, macEnd);
	const expected = computeMac(
		key,
		[withLength(requestMac), unsigned],
		[reply.subarray(timesAt, timesAt + 8), reply.subarray(macEnd + 2)],
	);

	if (mac.length !== expected.length || !timingSafeEqual(mac, expected))
		throw new Error("its reply has an invalid signature");
	if (Math.abs(nowMs / 1_000 - reply.readUIntBE(timesAt, 6)) > reply.readUInt16BE(timesAt + 6))
		throw new Error(badTimeMessage);
	return true;
}

/** Describes a TSIG error. The message omits the key's name, because people confuse the name with the secret. */
function describeTsigError(error: number, { algorithm }: TsigKey): string {
	if (error === 16) return "BADSIG: the server rejected the signature; check RFC2136_TSIG_SECRET";
	if (error === 17)
		return `BADKEY: the server does not accept this key with ${algorithm}; check RFC2136_TSIG_KEY, RFC2136_TSIG_ALGORITHM and the key's permissions`;
	return error === 18 ? badTimeMessage : `the server rejected the signature with TSIG error ${error}`;
}

/** Returns the offset of the last record in the additional section, or undefined if that section is empty. */
function lastAdditionalAt(message: Buffer): number | undefined {
	const [questions = 0, answers = 0, authorities = 0, additionals = 0] = [4, 6, 8, 10].map((at) =>
		message.readUInt16BE(at),
	);
	if (additionals === 0) return undefined;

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
	const signed = Buffer.concat([...message, wireName(name), classAndTtl, wireName(algorithm), ...fields]);
	return createHmac(algorithm.replace("hmac-", ""), secret).update(signed).digest();
}

function wireName(name: string): Buffer {
	return Buffer.concat(
		[...name.split("."), ""].flatMap((label) => [encodeInteger(label.length, 1), Buffer.from(label)]),
	);
}

function withLength(bytes: Buffer): Buffer {
	return Buffer.concat([encodeInteger(bytes.length), bytes]);
}

function encodeInteger(value: number, length = 2): Buffer {
	const bytes = Buffer.alloc(length);
	bytes.writeUIntBE(value, 0, length);
	return bytes;
}
