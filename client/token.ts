import { statSync } from "node:fs";
import { DiscoError, errorCode, errorMessage } from "../lib/errors.ts";
import { readTextFileSync } from "../lib/node/read-text.ts";
import { printedSecret } from "../lib/options/printed-secret.ts";

/** Maximum size of a token file; a larger file is certainly another one. */
const fileBytesMax = 64 * 1024;

const reasons: Readonly<Record<string, string>> = {
	ENOENT: "the file does not exist",
	EACCES: "no permission",
	EISDIR: "it is a folder",
};

/**
 * Returns the token in a file without surrounding spaces. The file can also contain a token as `disco acl token create` prints it. `what` is the
 * option or variable that names the file. Errors: `TOKEN_FILE_UNREADABLE`, and `TOKEN_INVALID` if the file contains more than a token.
 */
export function readTokenFile(path: string, what = "token file"): string {
	let text: string;
	try {
		text = readTextFileSync(path, { maxBytes: fileBytesMax });
	} catch (error) {
		const reason = reasons[errorCode(error) ?? ""] ?? errorMessage(error).split(", open")[0];
		throw new DiscoError(
			"TOKEN_FILE_UNREADABLE",
			`${what} ${path} cannot be read (${reason}); give a readable file that holds only the token`,
		);
	}
	return checkedToken(printedSecret(text) ?? text, `${what} ${path}`);
}

/**
 * Returns a token without surrounding spaces. Refuses tokens that cannot be in a header, because they were probably copied
 * together with other text. The error names the source of the token but does not contain it. Error: `TOKEN_INVALID`.
 */
export function checkedToken(text: string, where: string): string {
	const token = text.trim();
	const strange = /[^\x21-\x7e]/u.exec(token)?.[0];
	if (strange === undefined) return token;
	const found = /[\r\n]/.test(strange)
		? "has more than one line"
		: /\s/.test(strange)
			? "has a blank inside"
			: `has the character U+${(strange.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, "0")}`;
	throw new DiscoError("TOKEN_INVALID", `${where} ${found}, which no token has; keep only the token`);
}

/**
 * Returns a function that returns the token in a file, and reads the file again when it has changed. The last token stays while the
 * file is missing, empty or invalid, because it may be in the middle of a change. Errors: those of `readTokenFile`, at the start.
 */
export function followTokenFile(path: string, what?: string): () => string {
	let version = versionOf(path);
	let token = readTokenFile(path, what);
	return () => {
		const found = versionOf(path);
		if (found === version) return token;
		try {
			token = readTokenFile(path, what) || token;
			version = found;
		} catch {
			// The next call tries again.
		}
		return token;
	};
}

/** Returns a text that changes when the file is written or replaced. */
function versionOf(path: string): string {
	const found = statSync(path, { throwIfNoEntry: false, bigint: true });
	return found === undefined ? "" : `${found.ino} ${found.size} ${found.mtimeNs}`;
}
