import { chownSync, existsSync, mkdirSync } from "node:fs";
import { localContainersFile } from "../lib/catalog/container-instances.ts";
import { gatewayAddress } from "../lib/node/bridges.ts";
import { nodeClock } from "../lib/node/index.ts";
import { type EdgeStart, edgeStartVariable } from "../lib/process/edge-start.ts";
import type { SelfRestart } from "../registrator/outage/index.ts";
import { childProgram, isAgentListening, lookUpUser, lowMemoryNodeFlags } from "./child.ts";
import { ContainerFeed } from "./container-feed.ts";
import { containersFileWriter } from "./containers-file.ts";
import { agentDir, fetchAgentAddress, hasIdentity, hasLeader, readNodeName } from "./edge-agent.ts";
import { balancerDir, edgeBalancer } from "./edge-balancer.ts";
import { edgeRegistrator } from "./edge-registrator.ts";
import type { EdgeSettings } from "./edge-settings.ts";
import type { Fence } from "./haproxy/fence.ts";
import type { HaproxyProcesses } from "./haproxy/processes.ts";
import { type Program, type Programs, whenReady } from "./supervisor.ts";

/**
 * If a previous HAProxy is still serving, the balancer waits this long for the cluster to have a leader. After that, it
 * starts with the saved routes.
 */
const leaderWaitMs = 10_000;

interface Dependencies {
	/** Returns the situation in which a program would start now: fresh, resuming, or upgrading. */
	readonly start: () => Promise<EdgeStart>;
	readonly haproxies: HaproxyProcesses;
	readonly fence: Fence;
	readonly selfRestart: SelfRestart;
	readonly onListening: () => Promise<void>;
	readonly log: (line: string) => void;
}

/**
 * Returns the programs of the disco-edge image. Even on a single machine, the agent runs as a secure cluster, because
 * every user of the machine can reach its port.
 */
export function edgePrograms(settings: EdgeSettings, deps: Dependencies): Programs {
	const { env, labels, level, isNew, mode, agentCommand, agentEnv } = settings;
	const { start, fence, selfRestart, log } = deps;

	const user = lookUpUser("disco");
	mkdirSync(agentDir, { recursive: true, mode: 0o700 });
	chownSync(agentDir, user.uid, user.gid);
	if (isNew && existsSync("/data/raft"))
		log("the volume contains data from another disco image, which disco-edge does not use");

	mkdirSync(balancerDir, { recursive: true, mode: 0o700 });
	// A new agent has no node name yet. An empty owner is fine, because the agent has no registered containers either.
	const owner = isNew ? "" : readNodeName();
	const containers = new ContainerFeed(owner, env["DISCO_GATEWAY"] || gatewayAddress())
		.on("change", ({ services }) => fence.containersChanged(services))
		.on("change", containersFileWriter(`${balancerDir}/${localContainersFile}`, log))
		.on("confirmed", () => fence.balancerConfirmed());

	const agent: Program = {
		name: "agent",
		async run(stop) {
			const variables = { ...agentEnv, DISCO_CONTAINER_OWNER: owner, [edgeStartVariable]: await start() };
			const nodeOptions = ["--optimize-for-size", ...lowMemoryNodeFlags];
			return childProgram("agent", agentCommand, { env: variables, user, nodeOptions }).run(stop);
		},
	};

	let areContainersListed = false;
	const onListed = () => {
		areContainersListed = true;
	};

	// Decides whether the balancer can start, after it has waited for `waitedMs`.
	const canStartBalancer = async (waitedMs: number) => {
		if (!hasIdentity()) return false;

		const startMode = await start();
		// Nothing is serving. A volume that was used before has saved routes, so start immediately and bring the sites back
		// before the agent is ready. A new volume has to wait for the agent.
		if (startMode === "fresh") return !isNew || (await fetchAgentAddress()) !== undefined;

		// The previous HAProxy is still serving, so the new one can afford to wait for complete data. After the wait for a
		// leader has timed out, an upgrade still requires the containers and a listening agent, but a resume does not.
		const hasTimedOut = waitedMs > leaderWaitMs;
		if (hasTimedOut && startMode === "resume") return true;
		if (!areContainersListed || !(await isAgentListening())) return false;
		return hasTimedOut || ((await hasLeader()) && (await fetchAgentAddress()) !== undefined);
	};

	return {
		agent,
		tools: [
			edgeRegistrator({
				isSingle: mode === "single",
				agentCommand,
				labels,
				level,
				env,
				containers,
				selfRestart,
				onListed,
				log,
			}),
			whenReady(edgeBalancer({ ...deps, containers, env, level }), canStartBalancer, nodeClock),
			...settings.monitoring.tools(log),
		],
	};
}
