import { createCipheriv, createDecipheriv, randomBytes } from "node:crypto";
import { bytesOfText, bytesToText, goFunc } from "../../gotmpl/index.ts";
import type { FunctionFamily } from "../context.ts";
import { newPrivateKey } from "./private-keys.ts";

const blockBytes = 16;

/** Functions that encrypt with a password and create private keys. */
export const sprigCryptoFunctions: FunctionFamily = {
	encryptAES: goFunc("func(string, string) (string, error)", (password: string, text: string) => {
		if (text === "") return "";

		const iv = randomBytes(blockBytes);
		const cipher = createCipheriv("aes-256-cbc", aesKey(password), iv);
		return Buffer.concat([iv, cipher.update(bytesOfText(text)), cipher.final()]).toString("base64");
	}),

	decryptAES: goFunc("func(string, string) (string, error)", (password: string, text: string) => {
		if (text === "") return "";

		const bytes = Buffer.from(text, "base64");
		// The input must consist of the IV and at least one encrypted block.
		if (bytes.length < 2 * blockBytes || bytes.length % blockBytes !== 0) {
			throw new Error("the input was not produced by encryptAES: its length is not a multiple of 16 bytes");
		}

		const cipher = createDecipheriv("aes-256-cbc", aesKey(password), bytes.subarray(0, blockBytes));
		return bytesToText(Buffer.concat([cipher.update(bytes.subarray(blockBytes)), cipher.final()]));
	}),

	genPrivateKey: goFunc("func(string) string", newPrivateKey),
};

/** Derives the key from a password. As in sprig, the password is truncated or padded to the key's length. */
function aesKey(password: string): Uint8Array {
	const key = new Uint8Array(32);
	key.set(bytesOfText(password).subarray(0, 32));
	return key;
}
