import { createHmac, scryptSync } from "node:crypto";
import { bytesOfText, goFunc } from "../../gotmpl/index.ts";
import type { FunctionFamily } from "../context.ts";

/** The hash function of the bcrypt package; undefined until `loadBcrypt` has loaded it. */
let hashPassword: ((password: string, rounds: number) => string) | undefined;

/** Loads the bcrypt package, which only templates that hash passwords need. */
export async function loadBcrypt(): Promise<void> {
	hashPassword = (await import("bcryptjs")).hashSync;
}

/** The bcrypt cost. Like sprig, we use Go's default. */
const bcryptRounds = 10;
/** Maximum length of a password, because bcrypt silently ignores any additional bytes. */
const bcryptBytesMax = 72;

/** Functions that hash passwords or derive them from a master password. */
export const sprigPasswordFunctions: FunctionFamily = {
	bcrypt: goFunc("func(string) string", bcrypt),
	htpasswd: goFunc("func(string, string) string", (user: string, password: string) =>
		user.includes(":") ? `invalid username: ${user}` : `${user}:${bcrypt(password)}`,
	),
	derivePassword: goFunc("func(uint32, string, string, string, string) string", derivePassword),
};

function bcrypt(password: string): string {
	if (hashPassword === undefined) throw new Error("bcrypt was not loaded");
	if (bytesOfText(password).length > bcryptBytesMax) {
		return `failed to encrypt string with bcrypt: bcrypt: password length exceeds ${bcryptBytesMax} bytes`;
	}

	// Versions 2a and 2b produce the same hash for all valid input, but programs that read consul-template's hashes may
	// accept only 2a.
	return hashPassword(password, bcryptRounds).replace(/^\$2b\$/, "$2a$");
}

/**
 * The password patterns of the Master Password algorithm, version 3, by kind of password. Each letter of a pattern
 * stands for one character from the class with that name in `characterClasses`.
 */
const patterns: Readonly<Record<string, readonly string[]>> = {
	maximum: ["anoxxxxxxxxxxxxxxxxx", "axxxxxxxxxxxxxxxxxno"],
	long: [
		...["CvcvnoCvcvCvcv", "CvcvCvcvnoCvcv", "CvcvCvcvCvcvno", "CvccnoCvcvCvcv", "CvccCvcvnoCvcv", "CvccCvcvCvcvno"],
		...["CvcvnoCvccCvcv", "CvcvCvccnoCvcv", "CvcvCvccCvcvno", "CvcvnoCvcvCvcc", "CvcvCvcvnoCvcc", "CvcvCvcvCvccno"],
		...["CvccnoCvccCvcv", "CvccCvccnoCvcv", "CvccCvccCvcvno", "CvcvnoCvccCvcc", "CvcvCvccnoCvcc", "CvcvCvccCvccno"],
		...["CvccnoCvcvCvcc", "CvccCvcvnoCvcc", "CvccCvcvCvccno"],
	],
	medium: ["CvcnoCvc", "CvcCvcno"],
	short: ["Cvcn"],
	basic: ["aaanaaan", "aannaaan", "aaannaaa"],
	pin: ["nnnn"],
};

const consonants = "bcdfghjklmnpqrstvwxyz";
const letters = `AEIOUaeiou${consonants.toUpperCase()}${consonants}`;
const characterClasses: Readonly<Record<string, string>> = {
	V: "AEIOU",
	C: consonants.toUpperCase(),
	v: "aeiou",
	c: consonants,
	a: letters,
	n: "0123456789",
	o: "@&%?,=[]_:-+*$#!'^~;()/.",
	x: `${letters}0123456789!@#$%^&*()`,
};

const scope = "com.lyndir.masterpassword";

/** Derives a site's password with the Master Password algorithm. */
function derivePassword(counter: number, kind: string, password: string, user: string, site: string): string {
	const choices = Object.hasOwn(patterns, kind) ? patterns[kind] : undefined;
	if (choices === undefined) return `cannot find password template ${kind}`;

	const salt = Buffer.concat([Buffer.from(scope), lengthPrefixed(user)]);
	const key = scryptSync(bytesOfText(password), salt, 64, { N: 32_768, r: 8, p: 2, maxmem: 128 * 1024 * 1024 });
	const message = Buffer.concat([Buffer.from(scope), lengthPrefixed(site), encodeUint32(counter)]);
	const seed = createHmac("sha256", key).update(message).digest();

	// The first byte of the seed selects the pattern, and each following byte selects one character.
	const pattern = choices[(seed[0] ?? 0) % choices.length] ?? "";
	return [...pattern]
		.map((classLetter, position) => {
			const characters = characterClasses[classLetter] ?? "";
			return characters[(seed[position + 1] ?? 0) % characters.length];
		})
		.join("");
}

function lengthPrefixed(text: string): Buffer {
	const bytes = bytesOfText(text);
	return Buffer.concat([encodeUint32(bytes.length), bytes]);
}

function encodeUint32(value: number): Buffer {
	const bytes = Buffer.alloc(4);
	bytes.writeUInt32BE(value);
	return bytes;
}
