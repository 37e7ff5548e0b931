import { existsSync, writeFileSync } from "node:fs";
import { DiscoError } from "../../../lib/errors.ts";
import { fileReason } from "../../output/file-reason.ts";

/** All users may read certificates, and only the owner may read keys. */
export const certificateMode = 0o644;
export const keyMode = 0o600;

/** Fails with `FILE_EXISTS` if one of the files exists, because a key must never be overwritten. */
export function requireAbsent(...paths: readonly string[]): void {
	for (const path of paths) {
		if (existsSync(path))
			throw new DiscoError("FILE_EXISTS", `${path} exists already and is not overwritten; move it away first`);
	}
}

/** Creates a file. Fails with `FILE_UNWRITABLE`, also if it exists. */
export function writeNew(path: string, text: string, mode: number): void {
	try {
		writeFileSync(path, text, { mode, flag: "wx" });
	} catch (error) {
		throw new DiscoError("FILE_UNWRITABLE", `${path} cannot be written: ${fileReason(error)}`);
	}
}
