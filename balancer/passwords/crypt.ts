import { hash as digest, timingSafeEqual } from "node:crypto";
import { compareSync } from "bcryptjs";

const alphabet = "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";

/**
 * Returns whether a password matches a bcrypt hash, or a SHA crypt hash with `rounds=`. Blocks while it computes the
 * hash.
 */
export function matchesHash(password: Buffer, hash: string): boolean {
	const [, kind, rounds, salt = "", expected = ""] = /^\$([56])\$rounds=(\d+)\$(.*)\$(.*)$/.exec(hash) ?? [];
	if (kind === undefined) return compareSync(password.toString(), hash);

	const sum = shaCrypt(kind === "5" ? "sha256" : "sha512", password, Buffer.from(salt), Number(rounds));
	const actual = encodeDigest(sum);
	return actual.length === expected.length && timingSafeEqual(Buffer.from(actual), Buffer.from(expected));
}

/**
 * Computes the digest for the SHA-256 (`$5$`) and SHA-512 (`$6$`) schemes of crypt(3). The steps are those of the
 * specification "Unix crypt using SHA-256 and SHA-512".
 */
function shaCrypt(algorithm: string, password: Buffer, salt: Buffer, rounds: number): Buffer {
	const sha = (...parts: readonly Buffer[]) => digest(algorithm, Buffer.concat(parts), "buffer");
	const repeated = (part: Buffer, count: number) => Array<Buffer>(count).fill(part);

	// Compute the initial digest. `Buffer.alloc(length, bytes)` repeats the bytes to fill that length.
	const alternate = sha(password, salt, password);
	const start = [password, salt, Buffer.alloc(password.length, alternate)];
	for (let bits = password.length; bits > 0; bits >>= 1) start.push(bits & 1 ? alternate : password);
	let sum = sha(...start);

	// Derive the two byte sequences that stand in for the password and the salt in each round.
	const passwordBytes = Buffer.alloc(password.length, sha(...repeated(password, password.length)));
	const saltBytes = Buffer.alloc(salt.length, sha(...repeated(salt, 16 + sum.readUInt8(0))));
	const nothing = Buffer.alloc(0);

	for (let round = 0; round < rounds; round++) {
		const [first, last] = round % 2 === 1 ? [passwordBytes, sum] : [sum, passwordBytes];
		sum = sha(first, round % 3 > 0 ? saltBytes : nothing, round % 7 > 0 ? passwordBytes : nothing, last);
	}
	return sum;
}

/**
 * Encodes a digest in the base64 variant of crypt(3). Each group of four characters encodes three bytes, one from each
 * third of the digest. From group to group, the order of the three bytes rotates: left for SHA-512, and right for
 * SHA-256.
 */
function encodeDigest(sum: Buffer): string {
	const third = Math.floor(sum.length / 3);
	const rotation = sum.length === 64 ? 1 : 2;

	let text = "";
	for (let group = 0; group < third; group++) {
		const byte = (position: number) => sum.readUInt8(group + ((position + group * rotation) % 3) * third);
		text += encodeBits((byte(0) << 16) | (byte(1) << 8) | byte(2), 4);
	}

	const remaining = sum.length % 3;
	return text + encodeBits(sum.readUIntLE(3 * third, remaining), remaining + 1);
}

/** Encodes `count` groups of six bits, starting with the lowest. */
function encodeBits(bits: number, count: number): string {
	return Array.from({ length: count }, (_, at) => alphabet[(bits >> (6 * at)) & 63]).join("");
}
