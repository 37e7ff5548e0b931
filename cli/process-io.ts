import { writeSync } from "node:fs";
import { ByteQueue } from "../lib/collections/byte-queue.ts";
import { DiscoError, errorCode } from "../lib/errors.ts";
import type { CommandIo } from "./command.ts";

/** The default limit for standard input, which is the same as the limit for files that commands read. */
const stdinBytesMax = 64 * 1024 * 1024;

/**
 * The streams and environment of this process. Output is written before the call returns, so that an immediate exit
 * loses nothing.
 */
export const processIo: CommandIo = {
	stdout: (text) => writeAll(1, text),
	stderr: (text) => writeAll(2, text),
	async stdin(maxBytes = stdinBytesMax) {
		const chunks = new ByteQueue();
		for await (const chunk of process.stdin) {
			chunks.push(chunk as Buffer);
			if (chunks.sizeBytes > maxBytes) {
				throw new DiscoError("STDIN_TOO_LARGE", `standard input is larger than the limit of ${maxBytes} bytes`);
			}
		}

		return chunks.takeAll();
	},
	async askHidden(prompt) {
		return process.stdin.isTTY ? (await import("./input/hidden-prompt.ts")).askHidden(prompt, process) : undefined;
	},
	env: process.env,
	// Scripts and Compose projects often start a command together with the agent, which takes longer to start.
	startWaitMs: 2_000,
	get columns() {
		return process.stdout.isTTY ? process.stdout.columns : undefined;
	},
	get rows() {
		return process.stdout.isTTY ? process.stdout.rows : undefined;
	},
};

/** Writes all of the text to a file descriptor synchronously. */
function writeAll(fd: number, text: string | Uint8Array): void {
	let rest = typeof text === "string" ? Buffer.from(text) : text;
	while (rest.length > 0) {
		try {
			rest = rest.subarray(writeSync(fd, rest));
		} catch (error) {
			// The pipe is non-blocking and full, so sleep synchronously for 2 ms to let its reader catch up.
			if (errorCode(error) === "EAGAIN") {
				Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2);
				continue;
			}
			// The reader has exited (`disco kv get ... | head`), so the rest is not needed.
			if (errorCode(error) === "EPIPE") return;
			throw error;
		}
	}
}
