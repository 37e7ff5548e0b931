import { DiscoError, errorCode } from "../../lib/errors.ts";
import { describeFileError } from "../../lib/node/file-reason.ts";
import { type ReadLimit, readBytes } from "../../lib/node/index.ts";
import type { CommandIo } from "../command.ts";

/**
 * Resolves a command-line value: `@FILE` reads the file, `-` reads standard input, and anything else is used literally.
 * Errors: `FILE_UNREADABLE`, `FILE_TOO_LARGE`.
 */
export async function readDataArgument(text: string, io: CommandIo, limit: ReadLimit = {}): Promise<Buffer> {
	if (text === "-") return io.stdin(limit.maxBytes);
	if (!text.startsWith("@")) return Buffer.from(text);

	const path = text.slice(1);
	try {
		return await readBytes(path, limit);
	} catch (error) {
		if (errorCode(error) === "FILE_TOO_LARGE") throw error;
		throw new DiscoError("FILE_UNREADABLE", `file ${path} cannot be read: ${describeFileError(error)}`);
	}
}
