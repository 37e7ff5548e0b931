import { createHash, createHmac } from "node:crypto";
import { bytesOfText, bytesToText, goFunc } from "../gotmpl/index.ts";
import type { FunctionFamily } from "./context.ts";

/** Functions that compute the base64 encoding or a checksum of a string's bytes. */
export const encodingFunctions: FunctionFamily = {
	base64Encode: goFunc("func(string) (string, error)", (text: string) => base64(text)),
	base64Decode: goFunc("func(string) (string, error)", (text: string) =>
		decodeWithErrorPrefix("base64Decode", standardAlphabet, text),
	),
	base64URLEncode: goFunc("func(string) (string, error)", (text: string) =>
		base64(text).replaceAll("+", "-").replaceAll("/", "_"),
	),
	base64URLDecode: goFunc("func(string) (string, error)", (text: string) =>
		decodeWithErrorPrefix("base64URLDecode", urlSafeAlphabet, text),
	),
	md5sum: goFunc("func(string) (string, error)", (text: string) => hashHex("md5", text)),
	sha256Hex: goFunc("func(string) (string, error)", (text: string) => hashHex("sha256", text)),
	hmacSHA256Hex: goFunc("func(string, string) (string, error)", (message: string, key: string) =>
		createHmac("sha256", bytesOfText(key)).update(bytesOfText(message)).digest("hex"),
	),
};

const standardAlphabet = /[A-Za-z0-9+/]/;
const urlSafeAlphabet = /[A-Za-z0-9_-]/;

/** Encodes a string's bytes as standard base64 with padding. */
export function base64(text: string): string {
	return Buffer.from(bytesOfText(text)).toString("base64");
}

/** Returns the checksum of a string's bytes in lowercase hexadecimal. */
export function hashHex(algorithm: "md5" | "sha1" | "sha256" | "sha512", text: string): string {
	return createHash(algorithm).update(bytesOfText(text)).digest("hex");
}

/**
 * Decodes base64 as Go's `encoding/base64` does with padding: newlines are skipped, and errors contain the position of
 * the invalid byte.
 */
export function decodeBase64(text: string, alphabet: RegExp = standardAlphabet): string {
	const characters = [...text]
		.map((character, at) => ({ character, at }))
		.filter(({ character }) => !/[\r\n]/.test(character));

	let padding = 0;
	for (const { character, at } of characters) {
		if (character === "=") padding++;
		else if (padding > 0 || !alphabet.test(character)) throw corruptInputError(at);
	}
	if (characters.length % 4 !== 0) throw corruptInputError(Math.floor(characters.length / 4) * 4);
	if (padding > 2) throw corruptInputError(text.indexOf("="));

	const plain = characters.map(({ character }) => character).join("");
	return bytesToText(Buffer.from(plain.replaceAll("-", "+").replaceAll("_", "/"), "base64"));
}

function decodeWithErrorPrefix(name: string, alphabet: RegExp, text: string): string {
	try {
		return decodeBase64(text, alphabet);
	} catch (error) {
		throw new Error(`${name}: ${(error as Error).message}`);
	}
}

function corruptInputError(at: number): Error {
	return new Error(`illegal base64 data at input byte ${at}`);
}
