import { existsSync, lstatSync } from "node:fs";
import { dirname, normalize } from "node:path";
import { makeDirs } from "../../lib/node/index.ts";
import { resolveInsideSandbox } from "../dependencies/sandbox.ts";
import { bytesOfText, goFunc } from "../gotmpl/index.ts";
import { groupId, userId } from "../publish/owner.ts";
import { writeAfterRestricting } from "../publish/restricted-write.ts";
import type { FunctionContext, FunctionFamily } from "./context.ts";

/** Returns the functions that write files. */
export function fileFunctions(context: FunctionContext): FunctionFamily {
	const { sandboxPath, sandboxesEffects } = context;
	const writeToFileFunction = goFunc(
		"func(string, string, string, string, ...string) (string, error)",
		(givenPath: string, user: string, group: string, mode: string, ...rest: string[]) => {
			// The flags are optional and come before the content.
			const [flags, content] = rest.length === 1 ? ["", rest[0] ?? ""] : [rest[0] ?? "", rest[1] ?? ""];
			if (rest.length === 0 || rest.length > 2) {
				throw new Error(`writeToFile: wrong number of arguments, expected 5 or 6, but got ${rest.length + 4}`);
			}

			// The sandbox trims a path and removes `..` before it follows links, so the write must use that form too.
			const isSandboxed = sandboxPath !== undefined && sandboxesEffects;
			if (isSandboxed) resolveInsideSandbox(sandboxPath, givenPath);
			const path = isSandboxed ? normalize(givenPath.trim()) : givenPath;

			if (context.dry === true) {
				context.warnOnce(`writeToFile would write ${path}, which this preview does not show`);
				return "";
			}
			// Data that has not arrived yet is empty in this pass, so the content may be incomplete and must not overwrite an
			// existing file.
			if (!context.compat && context.hasMissingData?.() === true && existsSync(path)) return "";

			writeToFile({ path, user, group, mode, append: flags.includes("append"), content: withNewline(content, flags) });
			return "";
		},
	);
	return { writeToFile: writeToFileFunction };
}

function withNewline(content: string, flags: string): string {
	return flags.includes("newline") ? `${content}\n` : content;
}

function writeToFile(file: {
	readonly path: string;
	readonly user: string;
	readonly group: string;
	readonly mode: string;
	readonly append: boolean;
	readonly content: string;
}): void {
	const { path } = file;
	if (!/^[0-7]+$/.test(file.mode))
		throw new Error(`strconv.ParseUint: parsing ${JSON.stringify(file.mode)}: invalid syntax`);
	const mode = Number.parseInt(file.mode, 8);
	const uid = file.user === "" ? undefined : userId(file.user);
	const gid = file.group === "" ? undefined : groupId(file.group);

	for (const checkedPath of [path, dirname(path)]) {
		if (lstatSync(checkedPath, { throwIfNoEntry: false })?.isSymbolicLink() === true) {
			throw new Error(`writeToFile: ${checkedPath} is a symbolic link`);
		}
	}

	makeDirs(dirname(path), 0o755);
	writeAfterRestricting(path, { content: bytesOfText(file.content), append: file.append, mode, uid, gid });
}
