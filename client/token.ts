import { statSync } from "node:fs";
import { DiscoError, errorCode, errorMessage } from "../lib/errors.ts";
import { readTextFileSync } from "../lib/node/read-text.ts";
import { extractTokenSecret } from "../protocol/printed-secret.ts";

/** Maximum size of a token file. The limit keeps an unrelated large file from being read into memory. */
const fileBytesMax = 64 * 1024;

const reasonsByErrorCode: Readonly<Record<string, string>> = {
	ENOENT: "the file does not exist",
	EACCES: "permission denied",
	EISDIR: "it is a directory",
};

/**
 * Reads the token from a file and trims it. The file may also contain the output of `disco acl token create`. `origin`
 * is the option or variable that specified the file, for error messages. Errors: `TOKEN_FILE_UNREADABLE`, and
 * `TOKEN_INVALID` if the file contains more than a token.
 */
export function readTokenFile(path: string, origin = "token file"): string {
	let text: string;
	try {
		text = readTextFileSync(path, { maxBytes: fileBytesMax });
	} catch (error) {
		// Node's messages end in ", open 'PATH'". Cut that off, because our message already includes the path.
		const reason = reasonsByErrorCode[errorCode(error) ?? ""] ?? errorMessage(error).split(", open")[0];
		throw new DiscoError(
			"TOKEN_FILE_UNREADABLE",
			`${origin} ${path} cannot be read (${reason}); specify a readable file that contains only the token`,
		);
	}

	return validateToken(extractTokenSecret(text) ?? text, `${origin} ${path}`);
}

/**
 * Returns the trimmed token. Rejects a token that cannot be sent in a header, because it was probably copied together
 * with other text. The error (`TOKEN_INVALID`) says where the token came from, but never includes it.
 */
export function validateToken(text: string, origin: string): string {
	const token = text.trim();
	const invalidCharacter = /[^\x21-\x7e]/u.exec(token)?.[0];
	if (invalidCharacter === undefined) return token;

	const problem = describeInvalidCharacter(invalidCharacter);
	throw new DiscoError("TOKEN_INVALID", `${origin} ${problem}, which is not valid in a token; keep only the token`);
}

function describeInvalidCharacter(character: string): string {
	if (/[\r\n]/.test(character)) return "has more than one line";
	if (/\s/.test(character)) return "contains whitespace";

	const codePoint = (character.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, "0");
	return `contains the character U+${codePoint}`;
}

/**
 * Returns a getter for the token in a file, which reads the file again whenever it has changed. The getter keeps
 * returning the last token while the file is missing, empty or invalid, because the file may be in the middle of an
 * update. Only the initial read can fail, with the errors of `readTokenFile`.
 */
export function followTokenFile(path: string, origin?: string): () => string {
	let version = fileVersion(path);
	let token = readTokenFile(path, origin);

	return () => {
		const currentVersion = fileVersion(path);
		if (currentVersion === version) return token;

		try {
			token = readTokenFile(path, origin) || token;
			version = currentVersion;
		} catch {
			// The next call tries again.
		}

		return token;
	};
}

/** Returns a string that changes when the file is written or replaced. */
function fileVersion(path: string): string {
	const stats = statSync(path, { throwIfNoEntry: false, bigint: true });
	return stats === undefined ? "" : `${stats.ino} ${stats.size} ${stats.mtimeNs}`;
}
