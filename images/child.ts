import { type ChildProcess, type StdioOptions, spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { connect, type NetConnectOpts } from "node:net";
import { DiscoError } from "../lib/errors.ts";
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
export function waitForExit(child: ChildProcess, stop: AbortSignal, requestExit: () => void): Promise<string> {
	return new Promise((resolve, reject) => {
		let timer: NodeJS.Timeout | undefined;
		const onStop = () => {
			requestExit();
			timer = setTimeout(() => child.kill("SIGKILL"), stopTimeoutMs);
		};

		if (stop.aborted) onStop();
		else stop.addEventListener("abort", onStop);

		child.on("error", reject).once("exit", (code, signal) => {
			stop.removeEventListener("abort", onStop);
			clearTimeout(timer);
			resolve(signal ?? `exit code ${code}`);
		});
	});
}

/**
 * Returns a program that runs in its own process. It is stopped with SIGTERM, or with SIGINT during a handover to
 * another container, so that it can tell the two apart.
 */
export function childProgram(name: string, command: readonly string[], options: ChildOptions): Program {
	return {
		name,
		async run(stop) {
			const child = startChild(command, options);
			const reason = await waitForExit(child, stop, () =>
				child.kill(stop.reason === handoverReason ? "SIGINT" : "SIGTERM"),
			);

			// Kill the whole group, because an HAProxy whose parent was killed would keep its ports and serve old routes.
			if (child.pid !== undefined) signalGroup(child.pid, "SIGKILL");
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
