import { DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import { readTextFile } from "../../lib/node/index.ts";

/** Maximum size of each file. */
const fileBytesMax = 4 * 1024 * 1024;

/** Reads a text file of up to `fileBytesMax` bytes. Error: `SOURCE_UNREADABLE`. */
export async function readText(path: string): Promise<string> {
	return readTextFile(path, { maxBytes: fileBytesMax }).catch((error: unknown) => {
		throw unreadableError(path, error);
	});
}

/** Waits for a call to `readText`, and returns undefined instead of failing if the file does not exist. */
export async function ignoreMissingFile(text: Promise<string>): Promise<string | undefined> {
	return text.catch((error: unknown) => {
		if (errorCode((error as DiscoError).cause) === "ENOENT") return undefined;
		throw error;
	});
}

/** Returns the error for a file, directory or command that cannot be read. */
export function unreadableError(where: string, error: unknown): DiscoError {
	// Our own errors already begin with `where`, so do not repeat it.
	const text = errorMessage(error).startsWith(where) ? firstLine(error) : `${where}: ${firstLine(error)}`;
	return new DiscoError("SOURCE_UNREADABLE", text, { cause: error, retryable: true });
}

/** Returns the first line of an error's message. */
export function firstLine(error: unknown): string {
	const [line = ""] = errorMessage(error).split("\n", 1);
	// Reduce Node's "ENOENT: no such file or directory, open '/path'" to "no such file or directory".
	return line.replace(/\bE[A-Z]{3,}: /, "").replace(/, \w+ '.*'$/, "");
}

/**
 * Returns a string that changes whenever the result of reading the file changes: the file's text, or the error message.
 * An error is prefixed with a NUL byte, so that it cannot equal the text of a file.
 */
export function fileVersion(text: Promise<string>): Promise<string> {
	return text.catch((error: unknown) => `\0${errorMessage(error)}`);
}
