import { spawn } from "node:child_process";
import { closeSync, constants, fstatSync, openSync } from "node:fs";
import { Socket } from "node:net";
import { createInterface } from "node:readline";
import { isMainThread } from "node:worker_threads";

/** A pipe between this process and a child. */
export interface Pipe {
	/** The descriptor for the child. The caller closes it when the child was started. */
	readonly childEnd: number;
	readonly ownEnd: Socket;
}

/** Number of pipes that one shell creates, because starting it costs as much as starting a script. */
const pipesPerShell = 32;
const shellMsMax = 5_000;
/** The time without another attempt after the shell has failed. */
const failurePauseMs = 60_000;

/** Each command of the pipeline prints its process ID, and keeps the pipe on its input open as descriptor 5 until the shell's own input ends. */
const script = `hold() { exec 5<&0; read -r pid rest </proc/self/stat; echo "$pid" >&4; read -r end <&3; }
exec 3<&0 4>&1
: ${"| hold ".repeat(pipesPerShell)}`;

/** Descriptors for reading of the pipes that were not used yet. */
const unused: number[] = [];
let creating: Promise<void> | undefined;
let failedAtMs = Number.NEGATIVE_INFINITY;

/**
 * Returns a real pipe for a child's input or output. Node only creates sockets, which Linux does not let a script open as `/dev/stdin`,
 * `/dev/stdout` or `/dev/stderr`. So a shell creates the pipes, and we open them in `/proc`. Named pipes are no alternative: they need a
 * writable folder, and opening one blocks after its writer has closed it.
 *
 * Returns undefined on other systems, which can open sockets in this way, and without a shell, `/proc` or free descriptors. The caller then
 * uses Node's sockets.
 */
export async function openPipe(use: "input" | "output"): Promise<Pipe | undefined> {
	// A worker thread closes all descriptors that it has opened when it ends, also if a socket has closed them and their numbers are used again.
	if (process.platform !== "linux" || !isMainThread) return undefined;
	while (unused.length === 0 && performance.now() - failedAtMs > failurePauseMs) {
		creating ??= createPipes()
			.catch(() => {
				failedAtMs = performance.now();
			})
			.finally(() => {
				creating = undefined;
			});
		await creating;
	}
	const reading = unused.pop();
	if (reading === undefined) return undefined;
	let writing: number;
	try {
		writing = openSync(`/proc/self/fd/${reading}`, constants.O_WRONLY);
	} catch {
		// No descriptor is free. The start of the child reports this.
		closeSync(reading);
		return undefined;
	}
	const isInput = use === "input";
	const ownEnd = new Socket({ fd: isInput ? writing : reading, readable: !isInput, writable: isInput });
	return { childEnd: isInput ? reading : writing, ownEnd };
}

async function createPipes(): Promise<void> {
	const shell = spawn("/bin/sh", ["-c", script], { env: {}, stdio: ["pipe", "pipe", "ignore"], detached: true });
	const closed = new Promise((resolve) => shell.on("close", resolve).on("error", resolve));
	shell.stdin.on("error", () => {});
	const timer = setTimeout(() => shell.stdin.destroy(), shellMsMax);
	const opened: number[] = [];
	try {
		for await (const pid of createInterface({ input: shell.stdout })) {
			const descriptor = openSync(`/proc/${Number(pid)}/fd/5`, constants.O_RDONLY);
			opened.push(descriptor);
			if (!fstatSync(descriptor).isFIFO()) throw new Error("the shell's pipelines do not use pipes");
			if (opened.length === pipesPerShell) break;
		}
		if (opened.length === 0) throw new Error("the shell has created no pipe");
	} catch (error) {
		for (const descriptor of opened) closeSync(descriptor);
		throw error;
	} finally {
		clearTimeout(timer);
		shell.stdin.destroy();
		shell.stdout.resume();
		// A pipe would not end while the shell has it open.
		await closed;
	}
	unused.push(...opened);
}
