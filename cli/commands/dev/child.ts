import { type ChildProcess, spawn } from "node:child_process";
import { errorMessage } from "../../../lib/errors.ts";
import { nodeClock } from "../../../lib/node/clock.ts";
import { SupervisedProgram } from "../../../lib/process/supervisor.ts";
import type { Guard } from "./guard.ts";

/** A program that `disco dev` runs in its own process group. */
export interface Child {
	readonly pid: number;
	/** Resolves when the program exits, with a description such as `signal SIGKILL` or `exit code 1`. */
	readonly ended: Promise<string>;
	/** Sends SIGTERM to its processes, and SIGKILL after 3 seconds. Resolves when the program has exited. */
	stop(): Promise<void>;
}

const stopSpec = { scope: "descendants", killSignal: "SIGTERM", killTimeoutMs: 3_000 } as const;

export interface ChildOptions {
	readonly command: string;
	readonly args: readonly string[];
	readonly env?: Readonly<Record<string, string>>;
	readonly guard: Guard;
	/** Called with each line of its standard output and standard error. */
	readonly onLine: (line: string) => void;
}

/** Starts a program. If that fails, it returns undefined and passes the reason to `onLine`. */
export function startChild(options: ChildOptions): Child | undefined {
	const child: ChildProcess = spawn(options.command, options.args, {
		env: { ...process.env, ...options.env },
		// The child gets its own process group, so that Ctrl-C reaches only this process, and so that the whole group can
		// be killed.
		detached: true,
		stdio: ["pipe", "pipe", "pipe"],
	});
	child.on("error", (error) => options.onLine(errorMessage(error)));

	const pid = child.pid;
	if (pid === undefined) return undefined;

	options.guard.watch(pid);
	child.stdin?.on("error", () => {});
	for (const stream of [child.stdout, child.stderr]) readLines(stream, options.onLine);

	const program = SupervisedProgram.adopt(child, stopSpec, nodeClock);
	const ended = program.exited.then(({ code, signal }) => {
		// Kill any processes that it left behind.
		program.kill();
		options.guard.unwatch(pid);
		return signal === null ? `exit code ${code}` : `signal ${signal}`;
	});

	return {
		pid,
		ended,
		async stop() {
			if (program.hasExited) return;
			child.stdin?.end();
			await Promise.all([program.stop(), ended]);
		},
	};
}

/** Limits the length of a line. The rest of a longer line is dropped. */
const lineLengthMax = 10_000;

function readLines(stream: NodeJS.ReadableStream | null, onLine: (line: string) => void): void {
	let rest = "";
	stream?.setEncoding("utf8");
	stream?.on("data", (chunk: string) => {
		const lines = (rest + chunk).split("\n");
		rest = (lines.pop() ?? "").slice(0, lineLengthMax);
		for (const line of lines) onLine(line);
	});
	stream?.on("error", () => {});
}
