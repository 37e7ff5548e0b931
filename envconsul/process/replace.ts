import { closeSync, openSync, readSync } from "node:fs";
import { DiscoError, errorCode } from "../../lib/errors.ts";
import { checkStart, prepareExecution, type StartOptions } from "./child.ts";

/** Replaces this process with another program. Available in Node 22.15 and later, but not on Windows. */
type Execve = (file: string, args: readonly string[], env: Readonly<Record<string, string>>) => never;

/** Returns Node's `process.execve`. Error: `FLAG_VALUE_INVALID`, if this Node cannot replace its process. */
export function requireExecve(
	node: Pick<NodeJS.Process, "platform" | "version"> & { execve?: Execve } = process,
): Execve {
	if (node.execve !== undefined && node.platform !== "win32") return node.execve;

	const reason =
		node.platform === "win32" ? "does not work on Windows" : `needs Node 22.15 or newer, and this is ${node.version}`;
	throw new DiscoError("FLAG_VALUE_INVALID", `-replace ${reason}; use -once, which runs the command as a child`);
}

/** Becomes the command, with exactly these variables and the same process ID. Errors: those of `checkStart`. */
export async function replaceProcess({ command, variables, path }: StartOptions): Promise<never> {
	// Node aborts if the call fails, so every foreseeable failure must be reported before.
	checkStart(command, variables, path);
	const { file, args, env } = prepareExecution(command, variables, path).spawnOptions;
	const words = isPlainScript(file) ? ["/bin/sh", file, ...args] : [file, ...args];

	// Node ignores these signals, which the program would inherit. A signal that has a handler gets its default instead.
	for (const signal of ["SIGPIPE", "SIGXFSZ"] as const) process.on(signal, () => {});
	for (const stream of [process.stdout, process.stderr]) await handOver(stream);

	return requireExecve()(words[0] as string, words, env);
}

/** Writes what is left of the log. Node makes a pipe non-blocking, which most programs do not expect. */
async function handOver(stream: NodeJS.WriteStream): Promise<void> {
	if (stream.writableLength > 0) await new Promise((resolve) => stream.write("", resolve));
	(stream as { _handle?: { setBlocking?(isBlocking: boolean): void } })._handle?.setBlocking?.(true);
}

/** Returns whether a file is a text without `#!`. The kernel refuses it, whereas `-once` gives it to `sh`. */
function isPlainScript(file: string): boolean {
	let descriptor: number;
	try {
		descriptor = openSync(file, "r");
	} catch (error) {
		// A program can be executable without being readable, but a script cannot.
		if (errorCode(error) === "EACCES") return false;
		throw error;
	}

	try {
		const buffer = Buffer.alloc(64);
		const start = buffer.subarray(0, readSync(descriptor, buffer));
		return !start.includes(0) && !start.toString("latin1").startsWith("#!");
	} finally {
		closeSync(descriptor);
	}
}
