import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync } from "node:fs";
import type { Readable } from "node:stream";
import { openPipe } from "./pipes.ts";
import type { ChildExitStatus } from "./supervisor.ts";

/** A running user-supplied program that leads its own process group. */
export interface Script {
	readonly child: ChildProcess;
	/**
	 * Its standard output and standard error. With real pipes, they are merged into one stream, which preserves their
	 * order.
	 */
	readonly outputs: readonly Readable[];
	/** Resolves when the process has exited. More output may still arrive. */
	readonly ended: Promise<ChildExitStatus>;
	/** Resolves when the process has exited and all of its output has been read. */
	readonly closed: Promise<ChildExitStatus>;
}

/**
 * Starts a program whose standard streams are real pipes where possible (see `openPipe`). Rejects with Node's error if
 * it cannot start.
 */
export async function startScript(
	file: string,
	args: readonly string[],
	options: {
		readonly env?: Readonly<Record<string, string | undefined>>;
		/** The text to write to its standard input (default: none). */
		readonly input?: string;
		/** Whether it inherits the output streams of this process. `outputs` is then empty. */
		readonly sharesOutput?: boolean;
	} = {},
): Promise<Script> {
	const { env = process.env, input, sharesOutput = false } = options;
	const inPipe = input === undefined ? undefined : await openPipe("input");
	const outPipe = sharesOutput ? undefined : await openPipe("output");
	const pipes = [inPipe, outPipe].filter((pipe) => pipe !== undefined);

	const stdin = input === undefined ? "ignore" : (inPipe?.childEnd ?? "pipe");
	const output = sharesOutput ? "inherit" : (outPipe?.childEnd ?? "pipe");

	let child: ChildProcess;
	try {
		child = spawn(file, args, { env: { ...env }, detached: true, stdio: [stdin, output, output] });
		// The error listener stays attached after the start. Later errors are harmless, but without a listener they would
		// crash this process.
		await once(child.on("error", ignore), "spawn");
	} catch (error) {
		for (const { parentEnd } of pipes) parentEnd.destroy();
		throw error;
	} finally {
		for (const { childEnd } of pipes) closeSync(childEnd);
	}

	const writer = inPipe?.parentEnd ?? child.stdin;
	// Ignore write errors, because a script may exit without reading its input.
	writer?.on("error", ignore).write(input ?? "", () => writer.destroy());
	child.once("exit", () => writer?.destroy());

	const outputs =
		outPipe === undefined ? [child.stdout, child.stderr].filter((each) => each !== null) : [outPipe.parentEnd];
	const ended = new Promise<ChildExitStatus>((resolve) =>
		child.once("exit", (code, signal) => resolve({ code, signal })),
	);
	const drained = outputs.map((stream) => new Promise((resolve) => stream.on("error", ignore).once("close", resolve)));
	return { child, outputs, ended, closed: Promise.all(drained).then(() => ended) };
}

function ignore(): void {}
