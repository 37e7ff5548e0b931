import { readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { DiscoError } from "../../../../lib/errors.ts";
import { describeFileError } from "../../../../lib/node/file-reason.ts";
import type { CommandIo } from "../../../command.ts";
import { readDataArgument } from "../../../input/data-argument.ts";
import type { InputFile } from "./document.ts";
import { invalidImport } from "./tree.ts";

const sizeLimit = { maxBytes: 16 * 1024 * 1024 };
const filesMax = 1_000;

export const readFile = (path: string, io: CommandIo) => readDataArgument(`@${path}`, io, sizeLimit);

/** Reads the files and directories given on the command line, and standard input for `-`. */
export async function readInputs(paths: readonly string[], io: CommandIo): Promise<readonly InputFile[]> {
	const files: InputFile[] = [];
	for (const path of new Set(paths)) {
		if (path === "-") {
			files.push({ name: "standard input", bytes: await io.stdin(sizeLimit.maxBytes) });
			continue;
		}

		const names = await listInputFiles(path).catch((error: unknown) => {
			throw new DiscoError("FILE_UNREADABLE", `failed to read ${path}: ${describeFileError(error)}`, { cause: error });
		});
		if (names.length === 0) throw invalidImport(`${path} contains no *.yml, *.yaml, *.toml or acme*.json files`);
		if (files.length + names.length > filesMax)
			throw invalidImport(`${path}: an import reads at most ${filesMax} files`);

		for (const name of names) files.push({ name, bytes: await readFile(name, io), isInDir: name !== path });
	}
	return files;
}

/** Returns the path itself if it is a file, or else the files below it that may be Traefik's. */
async function listInputFiles(path: string): Promise<readonly string[]> {
	if (!(await stat(path)).isDirectory()) return [path];
	// Files whose names begin with `._` hold macOS metadata.
	const isCandidate = (name: string) => /\.(?:ya?ml|toml)$|acme[^/]*\.json$/i.test(name) && !/(?:^|\/)\._/.test(name);
	return (await readdir(path, { recursive: true }))
		.filter(isCandidate)
		.sort()
		.map((name) => join(path, name));
}
