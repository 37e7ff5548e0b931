import { accessSync, closeSync, constants, existsSync, openSync, readSync, statSync } from "node:fs";
import { delimiter, join } from "node:path";
import { errorCode } from "../errors.ts";
import type { Invocation } from "./command.ts";

/** Linux reads only this many bytes of a script's first line when it looks for the interpreter. */
const firstLineBytes = 256;
/** Shells search these directories if `PATH` is not set. */
const defaultPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

/**
 * Returns advice to append to an error message, starting with `; `, if a common mistake explains why a program cannot
 * start. Returns an empty string otherwise. `path` is the value of `PATH`.
 */
export function startAdvice(program: string, path: string | undefined): string {
	const file = candidatePaths(program, path).find(isFile);
	if (file === undefined) {
		return isFile(program) ? `; use ./${program}, because the current directory is not in PATH` : "";
	}
	if (!hasAccess(file, constants.X_OK)) return `; make it executable with chmod +x ${file}`;
	return interpreterAdvice(file);
}

/** Returns advice if the file is a script whose `#!` line is unusable, and an empty string otherwise. */
function interpreterAdvice(file: string): string {
	const firstLine = hasAccess(file, constants.R_OK) ? readFirstLine(file) : "";
	const interpreter = /^#!\s*(\S+)/.exec(firstLine)?.[1];
	if (interpreter === undefined) return "";

	if (firstLine.endsWith("\r")) return `; ${file} has Windows line endings (CRLF), so save it with LF`;
	return existsSync(interpreter) ? "" : `; the interpreter ${interpreter} on the first line of ${file} does not exist`;
}

/**
 * Like `startAdvice`, but for a command that has exited. Returns advice only for statuses 126 and 127, with which a
 * shell or `env` reports that it could not start a program.
 */
export function exitAdvice({ program }: Invocation, status: number | null, path: string | undefined): string {
	return status === 126 || status === 127 ? startAdvice(program, path) : "";
}

/**
 * Checks a program without starting it. Returns the reason why it clearly cannot start, or undefined if there is no
 * obvious problem.
 */
export function findStartProblem(program: string, path: string | undefined): string | undefined {
	if (process.platform === "win32") return undefined;

	const files = candidatePaths(program, path).filter(isFile);
	const executable = files.find((file) => hasAccess(file, constants.X_OK));
	if (files.length === 0) return `no such program${startAdvice(program, path)}`;
	if (executable === undefined) return `permission denied${startAdvice(program, path)}`;

	const advice = interpreterAdvice(executable);
	return advice === "" ? undefined : `its interpreter is missing${advice}`;
}

/**
 * Like `findStartProblem`, but for a command. The first word of a shell command line may be a builtin, for which no
 * file exists. So a word without a slash is checked only if it was a file at the previous start (`wasFile`).
 */
export function findCommandProblem(
	{ program, shell }: Invocation,
	path: string | undefined,
	wasFile: boolean,
): string | undefined {
	return !shell || program.includes("/") || wasFile ? findStartProblem(program, path) : undefined;
}

function candidatePaths(program: string, path: string | undefined): readonly string[] {
	if (program.includes("/")) return [program];
	return (path ?? defaultPath).split(delimiter).map((directory) => join(directory, program));
}

/** Returns whether a path is a file. A build or an upgrade can delete it between any two calls. */
function isFile(path: string): boolean {
	return existsSync(path) && statSync(path, { throwIfNoEntry: false })?.isFile() === true;
}

function hasAccess(file: string, access: number): boolean {
	try {
		accessSync(file, access);
		return true;
	} catch {
		return false;
	}
}

/** Returns a file's first line, or an empty string if the file has just been deleted. */
function readFirstLine(file: string): string {
	const head = Buffer.alloc(firstLineBytes);
	let descriptor: number | undefined;
	try {
		descriptor = openSync(file, "r");
		return head.toString("utf8", 0, readSync(descriptor, head)).split("\n", 1)[0] ?? "";
	} catch (error) {
		if (errorCode(error) === "ENOENT") return "";
		throw error;
	} finally {
		if (descriptor !== undefined) closeSync(descriptor);
	}
}

/** Explains a `spawn` error and suggests a remedy. */
export function explainStartFailure(
	program: string,
	error: { readonly code: string | undefined; readonly message: string },
	path: string | undefined,
): string {
	const advice = startAdvice(program, path);
	if (error.code === "EACCES") return `permission denied${advice}`;
	return error.code === "ENOENT" ? `no such program${advice}` : error.message;
}
