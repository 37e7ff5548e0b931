import { errorCode, errorMessage } from "../errors.ts";

const reasons: Readonly<Record<string, string>> = {
	ENOENT: "no such file or directory",
	EACCES: "permission denied",
	EISDIR: "it is a directory",
	ENOTDIR: "part of its path is not a directory",
};

/** Explains in plain words, without Node's error codes, why a file cannot be read or written. */
export function describeFileError(error: unknown): string {
	return reasons[errorCode(error) ?? ""] ?? errorMessage(error);
}
