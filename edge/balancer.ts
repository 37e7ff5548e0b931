import { DiscoError, errorMessage } from "../lib/errors.ts";
import type { LogLevel } from "../lib/log/index.ts";
import {
	type EdgeStart,
	edgeContainersVariable,
	edgeStartVariable,
	type FromBalancer,
	type HaproxyCommand,
	type ToBalancer,
} from "../protocol/edge-start.ts";
import { clusterFile } from "./agent.ts";
import {
	type Child,
	type Environment,
	lowMemoryNodeFlags,
	type Processes,
	waitForExit,
	waitingForPorts,
} from "./child.ts";
import type { ContainerFeed } from "./container-feed.ts";
import type { Files } from "./files.ts";
import type { Fence } from "./haproxy/fence.ts";
import type { HaproxyProcesses } from "./haproxy/processes.ts";
import { formatRoutesLog, isQuiet } from "./log.ts";
import { handoverReason, type Program } from "./supervisor.ts";

export const balancerDir = "/data/balancer";

interface Settings {
	readonly files: Files;
	readonly processes: Processes;
	readonly env: Environment;
	readonly level: LogLevel;
	/** Returns the situation in which the balancer would start now: fresh, resuming, or upgrading. */
	readonly start: () => Promise<EdgeStart>;
	readonly haproxies: HaproxyProcesses;
	/** Supplies the list of local containers to the balancer. */
	readonly containers: ContainerFeed;
	/** Keeps HAProxy from sending requests to stopped containers while the balancer is down or busy. */
	readonly fence: Fence;
	/**
	 * Called when the new HAProxy is listening. Resolves with true once all previous HAProxy processes have stopped
	 * listening, or with false if they continue because this container is about to stop.
	 */
	readonly onListening: () => Promise<boolean>;
	readonly log: (line: string) => void;
}

/** Returns the balancer's command line. Error: `EDGE_NOT_ADMITTED`. */
export function balancerCommand(files: Files, dir: string): readonly string[] {
	const [token, key] = [clusterFile("balancer.token"), clusterFile("routes.key")];
	if (!files.exists(token) || !files.exists(key)) {
		throw new DiscoError(
			"EDGE_NOT_ADMITTED",
			"this machine did not receive a token for its balancer; join again with an empty volume and a join token that was created without -no-balancer. The cluster must have been created with disco-edge init",
		);
	}

	return ["disco-template", "balancer", `-data-dir=${dir}`, `-key-file=${key}`, `-consul-token-file=${token}`];
}

/**
 * Returns disco-edge's balancer. The balancer asks this process over IPC to start HAProxy. HAProxy is therefore not the
 * balancer's child, and keeps serving no matter how the balancer exits.
 */
export function edgeBalancer(settings: Settings): Program {
	return { name: "balancer", run: (stop) => runBalancer(settings, stop) };
}

/** Runs the balancer once, and resolves with the reason why it exited. */
async function runBalancer(settings: Settings, stop: AbortSignal): Promise<string> {
	const { processes, haproxies, containers, fence, log } = settings;
	const start = await settings.start();
	if (stop.aborted) return "stopped";

	const child = startBalancer(settings, start);
	const send = (message: ToBalancer) => {
		if (!child.connected) return;
		child.send(message, (error) => error && log(`failed to send "${message.kind}" to the balancer: ${error.message}`));
	};

	let killReason: string | undefined;
	const kill = (reason: string) => {
		killReason ??= reason;
		child.kill("SIGKILL");
	};

	const startHaproxy = async (command: HaproxyCommand, ports: string) => {
		const exited = await haproxies.start(command, isQuiet(settings.level));
		// If HAProxy exits, restart the balancer. The next one renders an up-to-date file, and waits for the ports if
		// another program has taken them.
		exited.addEventListener("abort", () => kill(exited.reason));
		log(`serving ${ports}`);

		const isOnlyListener = await settings.onListening();
		if (!isOnlyListener) return;

		fence.balancerAttached(() => kill("it stopped responding"));
		send({ kind: "haproxy-started" });
	};

	let starting: Promise<void> | undefined;
	let hasLoggedRoutes = false;
	containers.connect(child, send);
	child.on("message", (message: FromBalancer) => {
		if (message.kind === "start-haproxy" && !stop.aborted) {
			starting = startHaproxy(message.command, message.ports).catch((error: unknown) => kill(errorMessage(error)));
		} else if (message.kind === "ports") {
			log(`serving ${message.ports}`);
		} else if (message.kind === "routes") {
			for (const line of formatRoutesLog(message.lines, !hasLoggedRoutes)) log(line);
			hasLoggedRoutes = true;
		}
	});

	const requestExit = () => send({ kind: "exit", reason: stop.reason === handoverReason ? "release" : "stop" });
	const reason = await waitForExit(child, processes.clock, stop, requestExit);
	child.removeAllListeners("message");
	processes.killGroup(child);

	// Let HAProxy finish starting. Otherwise the next balancer would not find it, and would wait for its ports.
	await starting;
	fence.balancerExited();
	await haproxies.retire();
	return killReason ?? reason;
}

/**
 * Starts the balancer as root, because it has to check whether ports 80 and 443 are free. Its options cannot change, so
 * it has no reload signal.
 */
function startBalancer({ files, processes, env, level }: Settings, start: EdgeStart): Child {
	return processes.start([...balancerCommand(files, balancerDir), "-reload-signal="], {
		env: {
			CONSUL_TEMPLATE_LOG_LEVEL: level,
			...env,
			...(start === "fresh" && waitingForPorts),
			[edgeStartVariable]: start,
			[edgeContainersVariable]: "true",
		},
		nodeOptions: lowMemoryNodeFlags,
		stdio: ["ignore", "inherit", "inherit", "ipc"],
	});
}
