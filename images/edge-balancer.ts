import type { ChildProcess } from "node:child_process";
import { existsSync } from "node:fs";
import { DiscoError, errorMessage } from "../lib/errors.ts";
import type { LogLevel } from "../lib/log/index.ts";
import {
	type EdgeStart,
	edgeContainersVariable,
	edgeStartVariable,
	type FromBalancer,
	type HaproxyCommand,
	type ToBalancer,
} from "../lib/process/edge-start.ts";
import { signalGroup } from "../lib/process/group.ts";
import { childEnded, type Environment, smallNode, startChild, waitingForPorts } from "./child.ts";
import type { ContainerFeed } from "./container-feed.ts";
import { clusterFile } from "./edge-agent.ts";
import { isQuiet, routesLog } from "./edge-log.ts";
import type { Fence } from "./haproxy/fence.ts";
import type { HaproxyProcesses } from "./haproxy/processes.ts";
import { handoverReason, type Program } from "./supervisor.ts";

export const balancerDir = "/data/balancer";

interface Settings {
	readonly env: Environment;
	readonly level: LogLevel;
	readonly start: () => Promise<EdgeStart>;
	readonly haproxies: HaproxyProcesses;
	readonly containers: ContainerFeed;
	readonly fence: Fence;
	/** Resolves when no other HAProxy listens. */
	readonly onListening: () => Promise<void>;
	readonly log: (line: string) => void;
}

/** Error: `EDGE_NOT_ADMITTED`. */
export function balancerCommand(dir: string): readonly string[] {
	const [token, key] = [clusterFile("balancer.token"), clusterFile("routes.key")];
	if (!existsSync(token) || !existsSync(key)) {
		throw new DiscoError(
			"EDGE_NOT_ADMITTED",
			"this machine got no token for its balancer; join a cluster of disco-edge init whose servers are all newer than 0.2.0, with an empty volume and a token without -no-balancer",
		);
	}
	return ["disco-template", "balancer", `-data-dir=${dir}`, `-key-file=${key}`, `-consul-token-file=${token}`];
}

/** Returns the balancer of disco-edge. Its HAProxy is a child of this process, and keeps serving however the balancer ends. */
export function edgeBalancer(settings: Settings): Program {
	return { name: "balancer", run: (stop) => run(settings, stop) };
}

async function run(settings: Settings, stop: AbortSignal): Promise<string> {
	const { haproxies, containers, fence, log } = settings;
	const start = await settings.start();
	if (stop.aborted) return "stopped";

	const child = startBalancer(settings, start);
	const send = (message: ToBalancer) => {
		if (!child.connected) return;
		child.send(message, (error) => error && log(`the balancer did not get "${message.kind}": ${error.message}`));
	};
	let failure: string | undefined;
	const kill = (reason: string) => {
		failure ??= reason;
		child.kill("SIGKILL");
	};

	const startHaproxy = async (command: HaproxyCommand, ports: string) => {
		const exited = await haproxies.start(command, isQuiet(settings.level));
		// The next balancer renders a current file, and waits for the ports if another program has taken them.
		exited.addEventListener("abort", () => kill(exited.reason));
		log(`serving ${ports}`);

		await settings.onListening();
		fence.balancerAttached(() => kill("it has stopped responding"));
		send({ kind: "haproxy-started" });
	};

	let starting: Promise<void> | undefined;
	let hasRoutes = false;
	containers.connect(child, send);
	child.on("message", (message: FromBalancer) => {
		if (message.kind === "start-haproxy" && !stop.aborted)
			starting = startHaproxy(message.command, message.ports).catch((error: unknown) => kill(errorMessage(error)));
		if (message.kind !== "routes") return;
		for (const line of routesLog(message.lines, !hasRoutes)) log(line);
		hasRoutes = true;
	});

	const askToExit = () => send({ kind: "exit", reason: stop.reason === handoverReason ? "release" : "stop" });
	const reason = await childEnded(child, stop, askToExit);
	child.removeAllListeners("message");
	if (child.pid !== undefined) signalGroup(child.pid, "SIGKILL");

	// The next balancer would not find an HAProxy that is still starting, and would wait for its ports.
	await starting;
	fence.balancerExited();
	await haproxies.retire();
	return failure ?? reason;
}

/** It runs as root, because it tries ports 80 and 443. Its options cannot change, so it has no reload signal. */
function startBalancer({ env, level }: Settings, start: EdgeStart): ChildProcess {
	return startChild([...balancerCommand(balancerDir), "-reload-signal="], {
		env: {
			CONSUL_TEMPLATE_LOG_LEVEL: level,
			...env,
			...(start === "fresh" && waitingForPorts),
			[edgeStartVariable]: start,
			[edgeContainersVariable]: "true",
		},
		nodeOptions: smallNode,
		stdio: ["ignore", "inherit", "inherit", "ipc"],
	});
}
