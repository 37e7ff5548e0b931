import { errorCode, errorMessage } from "../../lib/errors.ts";

const reasons: Readonly<Record<string, string>> = {
	ENOENT: "there is no such file or folder",
	EACCES: "permission denied",
	EISDIR: "it is a folder",
	ENOTDIR: "a part of its path is not a folder",
};

/** Returns why a file that the user named cannot be read or written, without Node's codes. */
export function fileReason(error: unknown): string {
	return reasons[errorCode(error) ?? ""] ?? errorMessage(error);
}
