import { existsSync, writeFileSync } from "node:fs";
import { DiscoError } from "../../../lib/errors.ts";
import { describeFileError } from "../../../lib/node/file-reason.ts";

/** Certificates are readable by everyone, and keys only by their owner. */
export const certificateMode = 0o644;
export const keyMode = 0o600;

/** Fails with `FILE_EXISTS` if one of the files exists, because a key must never be overwritten. */
export function requireAbsent(...paths: readonly string[]): void {
	for (const path of paths) {
		if (existsSync(path))
			throw new DiscoError(
				"FILE_EXISTS",
				`${path} already exists and will not be overwritten; move or delete it first`,
			);
	}
}

/** Creates a new file. Fails with `FILE_UNWRITABLE` if it cannot be written or already exists. */
export function writeNewFile(path: string, text: string, mode: number): void {
	try {
		writeFileSync(path, text, { mode, flag: "wx" });
	} catch (error) {
		throw new DiscoError("FILE_UNWRITABLE", `${path} cannot be written: ${describeFileError(error)}`);
	}
}
