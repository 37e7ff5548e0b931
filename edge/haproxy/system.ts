import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, renameSync, rmSync } from "node:fs";
import { signalGroup, signalProcess } from "../../lib/process/group.ts";
import type { HaproxyCommand } from "../../protocol/edge-start.ts";
import { acceptsConnections } from "../child.ts";
import { forwardHaproxyLog } from "../log.ts";

/** The operations on processes and socket files that `HaproxyProcesses` needs from the operating system. */
export interface HaproxySystem {
	/**
	 * Starts an HAProxy master process and returns its PID. When it exits, its workers are killed, and then `onExit` is
	 * called with its signal or exit code. With `isQuiet`, routine lines are left out of its log.
	 */
	spawn(command: HaproxyCommand, isQuiet: boolean, onExit: (reason: string) => void): Promise<number>;
	signal(pid: number, signal: "SIGUSR1" | "SIGKILL"): void;
	/** Returns whether a process is listening on this socket. */
	accepts(socket: string): Promise<boolean>;
	/** Renames a socket file. Does nothing if the file does not exist. */
	move(socket: string, to: string): void;
	remove(socket: string): void;
}

export const nodeHaproxySystem: HaproxySystem = {
	async spawn({ argv: [program = "", ...args], env }, isQuiet, onExit) {
		const child = spawn(program, args, {
			// Do not pass on MALLOC_ARENA_MAX. A single malloc arena saves memory in Node, but would make HAProxy's threads
			// wait for each other.
			env: { ...env, MALLOC_ARENA_MAX: undefined },
			stdio: ["ignore", "inherit", isQuiet ? "pipe" : "inherit"],
			detached: true,
		});
		await once(child, "spawn");
		forwardHaproxyLog(child.stderr);

		const pid = child.pid as number;
		child.once("exit", (code, signal) => {
			// Kill the workers too, because a worker without its master would keep the ports and serve old routes.
			signalGroup(pid, "SIGKILL");
			onExit(signal ?? `code ${code}`);
		});
		return pid;
	},
	signal: signalProcess,
	accepts: (path) => acceptsConnections({ path }),
	move(socket, to) {
		if (existsSync(socket)) renameSync(socket, to);
	},
	remove: (socket) => rmSync(socket, { force: true }),
};
