import { spawn } from "node:child_process";
import type { Readable } from "node:stream";
import { utilityVariables } from "../secret-variables.ts";

const capturedLengthMax = 1_000_000;
/** How long the output may stay open after the command has exited, for example because `tee` still writes to it. */
const lateOutputMs = 250;

/**
 * Reads a command's output until it closes, or until shortly after `exited`. Returns the last `capturedLengthMax`
 * characters.
 */
export async function captureOutput(streams: readonly Readable[], exited: Promise<unknown>): Promise<string> {
	let text = "";
	const closings = streams.map((stream) => {
		stream.setEncoding("utf8").on("data", (piece: string) => {
			text = (text + piece).slice(-capturedLengthMax);
		});
		return new Promise((resolve, reject) => stream.once("close", resolve).on("error", reject));
	});

	let timer: NodeJS.Timeout | undefined;
	const late = new Promise((resolve) => {
		// After a busy moment, the timer fires before the waiting output is read, and the immediate after it.
		void exited.then(() => {
			if (!streams.every((stream) => stream.destroyed)) timer = setTimeout(() => setImmediate(resolve), lateOutputMs);
		});
	});
	await Promise.race([Promise.all(closings), late]).finally(() => clearTimeout(timer));

	for (const stream of streams) if (!stream.destroyed) discardRest(stream);
	return text;
}

/**
 * Leaves the output of a daemon to `cat`, which outlives this process, and ends with the daemon. Without a reader, the
 * daemon's next write would kill it with SIGPIPE.
 */
function discardRest(stream: Readable): void {
	stream.removeAllListeners("data");
	if (stream.readableEnded) return;

	const reader = spawn("cat", {
		stdio: [stream, "ignore", "ignore"],
		cwd: "/",
		env: utilityVariables(),
		detached: true,
	});
	reader.unref();
	reader.once("spawn", () => stream.destroy());
	// Without `cat`, the daemon has a reader for as long as this process runs.
	reader.once("error", () => (stream.resume() as Readable & { unref?(): void }).unref?.());
}
