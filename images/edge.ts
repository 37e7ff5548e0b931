import { chownSync, existsSync, mkdirSync } from "node:fs";
import { localContainersFile } from "../lib/catalog/container-instances.ts";
import { nodeClock } from "../lib/node/index.ts";
import { type EdgeStart, edgeStartVariable } from "../lib/process/edge-start.ts";
import type { SelfRestart } from "../registrator/outage/index.ts";
import { childProgram, isAgentListening, lookUpUser, lowMemoryNodeFlags } from "./child.ts";
import { ContainerFeed } from "./container-feed.ts";
import { containersFileWriter } from "./containers-file.ts";
import { agentDir, hasIdentity, hasLeader, nodeName, ownAddress } from "./edge-agent.ts";
import { balancerDir, edgeBalancer } from "./edge-balancer.ts";
import { edgeRegistrator } from "./edge-registrator.ts";
import type { EdgeSettings } from "./edge-settings.ts";
import type { Fence } from "./haproxy/fence.ts";
import type { HaproxyProcesses } from "./haproxy/processes.ts";
import { type Program, type Programs, whenReady } from "./supervisor.ts";

/**
 * While the previous HAProxy is serving, the balancer waits this long for a leader. After that it starts with the saved
 * routes.
 */
const leaderWaitMs = 10_000;

interface Dependencies {
	/** Returns the start mode for a program that starts now. */
	readonly start: () => Promise<EdgeStart>;
	readonly haproxies: HaproxyProcesses;
	readonly fence: Fence;
	readonly selfRestart: SelfRestart;
	readonly onListening: () => Promise<void>;
	readonly log: (line: string) => void;
}

/**
 * Returns the programs of the disco-edge image. Every user of the machine can reach the agent's port, so even a single
 * agent runs as a secure cluster.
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
	// A new agent has no name yet, but it has no containers either.
	const owner = isNew ? "" : nodeName();
	const containers = new ContainerFeed(owner)
		.on("change", ({ services }) => fence.containersChanged(services))
		.on("change", containersFileWriter(`${balancerDir}/${localContainersFile}`, log))
		.on("confirmed", () => fence.confirmed());

	const agent: Program = {
		name: "agent",
		async run(stop) {
			const variables = { ...agentEnv, DISCO_CONTAINER_OWNER: owner, [edgeStartVariable]: await start() };
			const nodeOptions = ["--optimize-for-size", ...lowMemoryNodeFlags];
			return childProgram("agent", agentCommand, { env: variables, user, nodeOptions }).run(stop);
		},
	};

	let isListed = false;
	const onListed = () => {
		isListed = true;
	};

	const isBalancerDue = async (waitedMs: number) => {
		if (!hasIdentity()) return false;

		const kind = await start();
		// With saved routes, the sites come back before the agent does.
		if (kind === "fresh") return !isNew || (await ownAddress()) !== undefined;

		// The previous HAProxy is still serving, so the new one can afford to wait for complete data.
		const isLate = waitedMs > leaderWaitMs;
		if (isLate && kind === "resume") return true;
		if (!isListed || !(await isAgentListening())) return false;
		return isLate || ((await hasLeader()) && (await ownAddress()) !== undefined);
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
			whenReady(edgeBalancer({ ...deps, containers, env, level }), isBalancerDue, nodeClock),
			...settings.monitoring.tools(log),
		],
	};
}
