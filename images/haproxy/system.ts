import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, renameSync, rmSync } from "node:fs";
import type { HaproxyCommand } from "../../lib/process/edge-start.ts";
import { signalGroup, signalProcess } from "../../lib/process/group.ts";
import { accepts } from "../child.ts";
import { copyUnlessRoutine } from "../edge-log.ts";

/** The operations on processes and socket files that `HaproxyProcesses` needs from the operating system. */
export interface HaproxySystem {
	/**
	 * Starts a master and returns its PID. `onExit` receives its signal or exit code, after its workers have been killed
	 * too.
	 */
	spawn(command: HaproxyCommand, isQuiet: boolean, onExit: (reason: string) => void): Promise<number>;
	signal(pid: number, signal: "SIGUSR1" | "SIGKILL"): void;
	/** Returns whether a process is listening on this socket. */
	accepts(socket: string): Promise<boolean>;
	/** Does nothing if the socket does not exist. */
	move(socket: string, to: string): void;
	remove(socket: string): void;
}

export const nodeHaproxySystem: HaproxySystem = {
	async spawn({ argv: [program = "", ...args], env }, isQuiet, onExit) {
		const child = spawn(program, args, {
			// A single malloc arena saves memory in Node, but would make HAProxy's threads wait for each other.
			env: { ...env, MALLOC_ARENA_MAX: undefined },
			stdio: ["ignore", "inherit", isQuiet ? "pipe" : "inherit"],
			detached: true,
		});
		await once(child, "spawn");
		copyUnlessRoutine(child.stderr);

		const pid = child.pid as number;
		child.once("exit", (code, signal) => {
			// A worker without its master would keep the ports, and serve old routes.
			signalGroup(pid, "SIGKILL");
			onExit(signal ?? `code ${code}`);
		});
		return pid;
	},
	signal: signalProcess,
	accepts: (path) => accepts({ path }),
	move(socket, to) {
		if (existsSync(socket)) renameSync(socket, to);
	},
	remove: (socket) => rmSync(socket, { force: true }),
};
