import { type ChildProcess, type StdioOptions, spawn } from "node:child_process";
import type { EventEmitter } from "node:events";
import { readFileSync } from "node:fs";
import { connect, type NetConnectOpts } from "node:net";
import type { Clock, Timer } from "../lib/env/index.ts";
import { DiscoError } from "../lib/errors.ts";
import { nodeClock } from "../lib/node/index.ts";
import { signalGroup } from "../lib/process/group.ts";
import { safeExitFlags } from "../lib/start/exit-flags.ts";
import { lowPortsLauncher, mayUseLowPorts } from "./low-ports.ts";
import { handoverReason, type Program } from "./supervisor.ts";

export type Environment = Readonly<Record<string, string | undefined>>;

export interface User {
	readonly uid: number;
	readonly gid: number;
}

const agentPort = 8500;
export const agentAddress = `127.0.0.1:${agentPort}`;

/**
 * Environment variables that make the registrator wait for Docker, and the balancer wait for its ports. They report the
 * problem to the agent meanwhile, instead of exiting.
 */
export const waitingForDocker = { DISCO_REGISTRATOR_WAIT_FOR_DOCKER: "true" };
export const waitingForPorts = { DISCO_BALANCER_WAIT_FOR_PORTS: "true" };

/**
 * Node flags that reduce memory use. The Maglev compiler is disabled because it costs memory, and TurboFan still
 * optimizes hot functions. The Sparkplug compiler stays enabled, because it reduces the CPU use of an idle program.
 */
export const lowMemoryNodeFlags = ["--max-semi-space-size=1", "--v8-pool-size=1", "--no-maglev", ...safeExitFlags];

/** A program that hangs is killed this long after it was asked to stop. Docker kills the whole container after 10 s. */
const stopTimeoutMs = 7_000;

export interface ChildOptions {
	readonly env: Environment;
	/** The user that runs the program (default: root). */
	readonly user?: User;
	readonly nodeOptions?: readonly string[];
	readonly stdio?: StdioOptions;
}

/** The part of `ChildProcess` that process 1 uses. It emits `error`, `exit` and `message`. */
export interface Child extends EventEmitter {
	readonly pid?: number | undefined;
	readonly connected: boolean;
	send(message: object, onSent: (error: Error | null) => void): void;
	kill(signal: NodeJS.Signals): void;
}

/** The operations on child processes that process 1 needs. */
export interface Processes {
	readonly clock: Clock;
	start(command: readonly string[], options: ChildOptions): Child;
	/** Kills the processes that a child has left behind. */
	killGroup(child: Child): void;
	/** Error: `USER_UNKNOWN`. */
	lookUpUser(name: string): User;
}

export const nodeProcesses: Processes = {
	clock: nodeClock,
	start: startChild,
	killGroup({ pid }) {
		if (pid !== undefined) signalGroup(pid, "SIGKILL");
	},
	lookUpUser,
};

/** Starts `/opt/disco/NAME.js`, or a shell script in that directory, in its own process group. */
export function startChild(
	[file, ...args]: readonly string[],
	{ env, user, nodeOptions = [], stdio = ["ignore", "inherit", "inherit"] }: ChildOptions,
): ChildProcess {
	const [command, script] = file?.endsWith(".sh") ? ["sh", file] : [process.execPath, `${file}.js`];
	const needsLowPorts = user !== undefined && file === "disco" && mayUseLowPorts(args, env);
	const launcher = needsLowPorts ? lowPortsLauncher(user) : [];
	const [program = "", ...programArgs] = [...launcher, command, ...nodeOptions, `/opt/disco/${script}`, ...args];

	return spawn(program, programArgs, {
		// The launcher must start as root, and switches to the user itself.
		...(launcher.length === 0 && user),
		stdio,
		detached: true,
		env: { ...env, CONSUL_HTTP_ADDR: agentAddress },
	});
}

/** Waits for a child to exit, and resolves with the reason. `requestExit` is called when `stop` is aborted. */
export function waitForExit(child: Child, clock: Clock, stop: AbortSignal, requestExit: () => void): Promise<string> {
	return new Promise((resolve, reject) => {
		let timer: Timer | undefined;
		const onStop = () => {
			requestExit();
			timer = clock.after(stopTimeoutMs, () => child.kill("SIGKILL"));
		};

		if (stop.aborted) onStop();
		else stop.addEventListener("abort", onStop);

		child.on("error", reject).once("exit", (code: number | null, signal: string | null) => {
			stop.removeEventListener("abort", onStop);
			timer?.cancel();
			resolve(signal ?? `exit code ${code}`);
		});
	});
}

/**
 * Returns a program that runs in its own process. It is stopped with SIGTERM, or with SIGINT during a handover to
 * another container, so that it can tell the two apart.
 */
export function childProgram(
	processes: Processes,
	name: string,
	command: readonly string[],
	options: ChildOptions,
): Program {
	return {
		name,
		async run(stop) {
			const child = processes.start(command, options);
			const reason = await waitForExit(child, processes.clock, stop, () =>
				child.kill(stop.reason === handoverReason ? "SIGINT" : "SIGTERM"),
			);

			// Kill the whole group, because an HAProxy whose parent was killed would keep its ports and serve old routes.
			processes.killGroup(child);
			return reason;
		},
	};
}

/** Looks up a user in /etc/passwd. Error: `USER_UNKNOWN`. */
export function lookUpUser(name: string): User {
	const lines = readFileSync("/etc/passwd", "utf8").split("\n");
	const [, , uid, gid] = lines.find((line) => line.startsWith(`${name}:`))?.split(":") ?? [];
	if (gid === undefined) throw new DiscoError("USER_UNKNOWN", `user ${name} is not in /etc/passwd`);
	return { uid: Number(uid), gid: Number(gid) };
}

export function isAgentListening(): Promise<boolean> {
	return acceptsConnections({ port: agentPort, host: "127.0.0.1" });
}

/** Returns whether something accepts connections at this address. */
export async function acceptsConnections(address: NetConnectOpts): Promise<boolean> {
	const socket = connect(address);
	const isListening = await new Promise<boolean>((resolve) => {
		socket.once("connect", () => resolve(true)).once("error", () => resolve(false));
	});
	socket.destroy();
	return isListening;
}
