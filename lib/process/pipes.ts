import { spawn } from "node:child_process";
import { closeSync, constants, fstatSync, openSync } from "node:fs";
import { Socket } from "node:net";
import { createInterface } from "node:readline";
import { isMainThread } from "node:worker_threads";

/** A pipe between this process and a child. */
export interface Pipe {
	/** The child's descriptor. The caller closes it once the child has started. */
	readonly childEnd: number;
	readonly ownEnd: Socket;
}

/**
 * Pipes are created in batches of this size, because starting the shell that creates them costs as much as starting a
 * script.
 */
const pipesPerShell = 32;
const shellMsMax = 5_000;
/** How long to wait after the shell has failed before trying again. */
const failurePauseMs = 60_000;

/**
 * Each command in the pipeline prints its process ID and keeps its input pipe open as descriptor 5 until the shell's
 * own input is closed.
 */
const script = `hold() { exec 5<&0; read -r pid rest </proc/self/stat; echo "$pid" >&4; read -r end <&3; }
exec 3<&0 4>&1
: ${"| hold ".repeat(pipesPerShell)}`;

/** The read descriptors of the pipes that have not been used yet. */
const unused: number[] = [];
let creating: Promise<void> | undefined;
let failedAtMs = Number.NEGATIVE_INFINITY;

/**
 * Returns a real pipe for a child's input or output. Node only creates sockets, and Linux does not let a script open
 * those as `/dev/stdin`, `/dev/stdout` or `/dev/stderr`. So a shell creates the pipes, and we open them through
 * `/proc`. Named pipes would not work: they need a writable directory, and opening one blocks once its writer has
 * closed it.
 *
 * Returns undefined on other systems, where sockets can be opened that way, and if no shell, `/proc` or free descriptor
 * is available. The caller then falls back to Node's sockets.
 */
export async function openPipe(use: "input" | "output"): Promise<Pipe | undefined> {
	// When a worker thread exits, it closes every descriptor that it opened, even one that a socket has already closed
	// and whose number has been reused.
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

	const readEnd = unused.pop();
	if (readEnd === undefined) return undefined;

	let writeEnd: number;
	try {
		writeEnd = openSync(`/proc/self/fd/${readEnd}`, constants.O_WRONLY);
	} catch {
		// We have run out of descriptors. Spawning the child will report that.
		closeSync(readEnd);
		return undefined;
	}

	const isInput = use === "input";
	const ownEnd = new Socket({ fd: isInput ? writeEnd : readEnd, readable: !isInput, writable: isInput });
	return { childEnd: isInput ? readEnd : writeEnd, ownEnd };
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
		if (opened.length === 0) throw new Error("the shell did not create any pipes");
	} catch (error) {
		for (const descriptor of opened) closeSync(descriptor);
		throw error;
	} finally {
		clearTimeout(timer);
		shell.stdin.destroy();
		shell.stdout.resume();
		// A pipe cannot reach EOF while the shell still has it open.
		await closed;
	}

	unused.push(...opened);
}
