// Runs the commands of a suite. Each gets its own process group, so that leftover processes are killed with it.
import { spawn } from "node:child_process";
import { closeSync, openSync } from "node:fs";

const groups = new Set<number>();
let hasEnded = false;

function killGroup(pid: number): void {
	groups.delete(pid);
	try {
		process.kill(-pid, "SIGKILL");
	} catch (error) {
		if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
	}
}

/** Kills all running commands. Later commands fail without starting. */
export function endAll(): void {
	hasEnded = true;
	for (const pid of groups) killGroup(pid);
}

/** Runs a command with its output in a log file, and resolves with its exit code. */
export function run(
	[program = "", ...args]: readonly string[],
	log: string,
	environment: Readonly<Record<string, string>> = {},
): Promise<number> {
	if (hasEnded) return Promise.resolve(1);

	const file = openSync(log, "a");
	const child = spawn(program, args, {
		stdio: ["ignore", file, file],
		env: { ...process.env, NO_COLOR: "1", ...environment },
		detached: true,
	});

	closeSync(file);
	const { pid } = child;
	if (pid !== undefined) groups.add(pid);

	return new Promise((resolve, reject) => {
		child.once("error", reject);
		child.once("exit", (code) => {
			if (pid !== undefined) killGroup(pid);
			resolve(code ?? 1);
		});
	});
}
