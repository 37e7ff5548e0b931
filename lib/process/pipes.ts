import { spawn } from "node:child_process";
import { closeSync, constants, fstatSync, openSync } from "node:fs";
import { Socket } from "node:net";
import { createInterface } from "node:readline";
import { isMainThread } from "node:worker_threads";

/** A pipe between this process and a child. */
export interface Pipe {
	/** The child's descriptor. The caller closes it once the child has started. */
	readonly childEnd: number;
	/** The end of the pipe that this process reads from or writes to. */
	readonly parentEnd: Socket;
}

/**
 * Pipes are created in batches of this size, because starting the shell that creates them costs as much as starting a
 * script.
 */
const pipesPerShell = 32;
const shellTimeoutMs = 5_000;
/** How long to wait after the shell has failed before trying again. */
const failurePauseMs = 60_000;

/**
 * A shell script that creates the pipes by running one long pipeline. Each `hold` command in the pipeline keeps its
 * input pipe open as descriptor 5, and prints its process ID so that we can open `/proc/PID/fd/5`. It then waits until
 * we close the shell's standard input.
 */
const script = `hold() { exec 5<&0; read -r pid rest </proc/self/stat; echo "$pid" >&4; read -r end <&3; }
exec 3<&0 4>&1
: ${"| hold ".repeat(pipesPerShell)}`;

/** The read descriptors of the pipes that have not been used yet. */
const spareReadEnds: number[] = [];
let pendingBatch: Promise<void> | undefined;
let failedAtMs = Number.NEGATIVE_INFINITY;

/**
 * Returns a real pipe for a child's input or output. Node's "pipes" are actually sockets, and Linux does not let a
 * script open a socket as `/dev/stdin`, `/dev/stdout` or `/dev/stderr`. So a shell creates the pipes, and we open them
 * through `/proc`. Named pipes would not work: they need a writable directory, and opening one blocks once its writer
 * has closed it.
 *
 * Returns undefined on systems other than Linux, where scripts can open sockets that way, and also if no shell, `/proc`
 * or free descriptor is available. The caller then falls back to Node's sockets.
 */
export async function openPipe(use: "input" | "output"): Promise<Pipe | undefined> {
	// Worker threads get no real pipes. When a worker exits, Node closes every descriptor that the worker opened, even
	// one that a socket has already closed and whose number now belongs to another file.
	if (process.platform !== "linux" || !isMainThread) return undefined;

	while (spareReadEnds.length === 0 && performance.now() - failedAtMs > failurePauseMs) {
		pendingBatch ??= createPipes()
			.catch(() => {
				failedAtMs = performance.now();
			})
			.finally(() => {
				pendingBatch = undefined;
			});
		await pendingBatch;
	}

	const readEnd = spareReadEnds.pop();
	if (readEnd === undefined) return undefined;

	// Opening a pipe's read end through `/proc` in write mode yields its write end.
	let writeEnd: number;
	try {
		writeEnd = openSync(`/proc/self/fd/${readEnd}`, constants.O_WRONLY);
	} catch {
		// We have run out of descriptors. Spawning the child will report that.
		closeSync(readEnd);
		return undefined;
	}

	const isInput = use === "input";
	const parentEnd = new Socket({ fd: isInput ? writeEnd : readEnd, readable: !isInput, writable: isInput });
	return { childEnd: isInput ? readEnd : writeEnd, parentEnd };
}

/** Creates a batch of pipes, and adds their read ends to `spareReadEnds`. */
async function createPipes(): Promise<void> {
	const shell = spawn("/bin/sh", ["-c", script], { env: {}, stdio: ["pipe", "pipe", "ignore"], detached: true });
	const closed = new Promise((resolve) => shell.on("close", resolve).on("error", resolve));
	shell.stdin.on("error", () => {});
	const timer = setTimeout(() => shell.stdin.destroy(), shellTimeoutMs);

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
		// Wait for the shell to exit, because a pipe cannot reach EOF while the shell still has it open.
		await closed;
	}

	spareReadEnds.push(...opened);
}
