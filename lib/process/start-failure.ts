import { accessSync, closeSync, constants, existsSync, openSync, readSync, statSync } from "node:fs";
import { delimiter, join } from "node:path";
import type { Invocation } from "./command.ts";

/** Linux reads this much of a script's first line. */
const firstLineBytes = 256;

/** Returns `; CAUSE AND REMEDY` if a usual mistake explains why a program cannot start, and otherwise an empty string. */
export function startAdvice(program: string, path: string | undefined): string {
	const isPath = program.includes("/");
	const candidates = isPath ? [program] : (path ?? "").split(delimiter).map((directory) => join(directory, program));
	const file = candidates.find(isFile);
	if (file === undefined) {
		return isFile(program) ? `; write ./${program}, because the current directory is not in PATH` : "";
	}
	if (!isAllowed(file, constants.X_OK)) return `; make it executable with chmod +x ${file}`;

	const firstLine = isAllowed(file, constants.R_OK) ? readFirstLine(file) : "";
	const interpreter = /^#!\s*(\S+)/.exec(firstLine)?.[1];
	if (interpreter === undefined) return "";

	if (firstLine.endsWith("\r")) return `; ${file} has Windows line endings (CRLF), so save it with LF`;
	return existsSync(interpreter) ? "" : `; the interpreter ${interpreter} in the first line of ${file} does not exist`;
}

/** Returns the same for an exit status with which a shell or `env` reports that it could not start a program. */
export function exitAdvice(
	{ file, shell, shown }: Invocation,
	status: number | null,
	path: string | undefined,
): string {
	if (status !== 126 && status !== 127) return "";

	const [firstWord = ""] = shown.split(/\s/, 1);
	return startAdvice(shell ? firstWord : file, path);
}

function isFile(path: string): boolean {
	return existsSync(path) && statSync(path).isFile();
}

function isAllowed(file: string, access: number): boolean {
	try {
		accessSync(file, access);
		return true;
	} catch {
		return false;
	}
}

function readFirstLine(file: string): string {
	const head = Buffer.alloc(firstLineBytes);
	const descriptor = openSync(file, "r");
	try {
		return head.toString("utf8", 0, readSync(descriptor, head)).split("\n", 1)[0] ?? "";
	} finally {
		closeSync(descriptor);
	}
}

/** Returns the reason and the remedy for an error of `spawn`. */
export function startFailure(
	program: string,
	error: { readonly code: string | undefined; readonly message: string },
	path: string | undefined,
): string {
	const advice = startAdvice(program, path);
	if (error.code === "EACCES") return `permission denied${advice}`;
	return error.code === "ENOENT" ? `no such program${advice}` : error.message;
}
