import { type ChildProcess, execFile, spawn } from "node:child_process";
import { promisify } from "node:util";

const run = promisify(execFile);

export interface Outcome {
	readonly exitCode: number;
	readonly stdout: string;
	readonly stderr: string;
}

/**
 * Runs a program and returns its output and exit code, whatever the code is. After `timeoutMs` (default: 60 s), kills
 * the program and throws.
 */
export async function outcome(
	program: string,
	args: readonly string[],
	options: {
		readonly env?: Readonly<Record<string, string | undefined>>;
		readonly cwd?: string;
		readonly timeoutMs?: number;
	} = {},
): Promise<Outcome> {
	const env = { ...process.env, ...options.env };
	try {
		const { stdout, stderr } = await run(program, [...args], {
			env,
			...(options.cwd === undefined ? {} : { cwd: options.cwd }),
			timeout: options.timeoutMs ?? 60_000,
			maxBuffer: 64 * 1024 * 1024,
		});
		return { exitCode: 0, stdout, stderr };
	} catch (error) {
		const failed = error as { code?: number | string; killed?: boolean; stdout?: string; stderr?: string };
		if (typeof failed.code !== "number" || failed.killed === true) throw error;
		return { exitCode: failed.code, stdout: failed.stdout ?? "", stderr: failed.stderr ?? "" };
	}
}

/** Like `outcome`, but fails with the output unless the exit code is 0. */
export async function succeed(...args: Parameters<typeof outcome>): Promise<string> {
	const { exitCode, stdout, stderr } = await outcome(...args);
	if (exitCode !== 0) throw new Error(`${args[0]} ${args[1].join(" ")}: exit status ${exitCode}\n${stdout}${stderr}`);
	return stdout;
}

const pauseMsMin = 50;
const pauseMsMax = 1_000;

/** Ends `eventually` immediately, because what it waits for can no longer happen. */
class HopelessError extends Error {}

/**
 * Retries `attempt` until it returns a value other than undefined or false. Fails with the last error after `timeoutMs`
 * (default: 30 s). Tests use this to wait for a condition, and never sleep for a fixed time. It pauses for twice as
 * long as the last attempt took, because attempts that start a program would otherwise take CPU time from the thing
 * that they are waiting for.
 */
export async function eventually<Found>(
	what: string,
	attempt: () => Promise<Found | undefined | false> | Found | undefined | false,
	timeoutMs = 30_000,
): Promise<Found> {
	const deadlineMs = performance.now() + timeoutMs;
	let last: unknown;
	for (;;) {
		const beganMs = performance.now();
		try {
			const found = await attempt();
			if (found !== undefined && found !== false) return found;
			last = undefined;
		} catch (error) {
			if (error instanceof HopelessError) throw error;
			last = error;
		}
		const endedMs = performance.now();
		if (endedMs > deadlineMs) throw new Error(`not seen within ${timeoutMs} ms: ${what}`, { cause: last });
		const pauseMs = Math.min(Math.max(2 * (endedMs - beganMs), pauseMsMin), pauseMsMax);
		await new Promise((resolve) => setTimeout(resolve, pauseMs));
	}
}

/** Like `eventually`, but fails immediately if one of the programs exits. Each failure includes their output. */
export async function whileRunning<Found>(
	programs: readonly Pick<Background, "child" | "output">[],
	what: string,
	attempt: () => Promise<Found | undefined | false> | Found | undefined | false,
	timeoutMs?: number,
): Promise<Found> {
	const checked = async () => {
		for (const { child } of programs) {
			const end = child.exitCode ?? child.signalCode;
			// The output is complete when its stream has ended.
			if (end !== null && child.stderr?.readableEnded !== false)
				throw new HopelessError(`${child.spawnargs.join(" ")} ended with ${end} before ${what}`);
		}
		return attempt();
	};
	return eventually(what, checked, timeoutMs).catch((error: Error) => {
		throw new Error([error.message, ...programs.map((each) => each.output())].join("\n"), { cause: error.cause });
	});
}

/** A background program whose output is captured. `stop` sends a signal and waits for it to exit. */
export interface Background {
	readonly child: ChildProcess;
	output(): string;
	readonly exited: Promise<{ readonly code: number | null; readonly signal: NodeJS.Signals | null }>;
	stop(signal?: NodeJS.Signals): Promise<void>;
}

export function background(
	program: string,
	args: readonly string[],
	options: {
		readonly env?: Readonly<Record<string, string | undefined>>;
		readonly cwd?: string;
		readonly ipc?: boolean;
	} = {},
): Background {
	const child = spawn(program, [...args], {
		stdio: options.ipc ? ["ignore", "pipe", "pipe", "ipc"] : ["ignore", "pipe", "pipe"],
		env: { ...process.env, ...options.env },
		...(options.cwd === undefined ? {} : { cwd: options.cwd }),
	});
	let text = "";

	const keep = (chunk: Buffer) => {
		text += chunk.toString();
	};

	child.stdout?.on("data", keep);
	child.stderr?.on("data", keep);

	const exited = new Promise<{ code: number | null; signal: NodeJS.Signals | null }>((resolve, reject) => {
		child.once("error", reject);
		child.once("close", (code, signal) => resolve({ code, signal }));
	});

	return {
		child,
		output: () => text,
		exited,
		async stop(signal = "SIGTERM") {
			if (child.exitCode !== null || child.signalCode !== null) return;
			const killer = setTimeout(() => child.kill("SIGKILL"), 10_000);
			child.kill(signal);
			await exited;
			clearTimeout(killer);
		},
	};
}
