import { readFileSync, readlinkSync } from "node:fs";
import type { Clock } from "../lib/env/index.ts";
import { type HaproxyClient, nodeHaproxyClient } from "../lib/haproxy/index.ts";
import { gatewayAddress } from "../lib/node/bridges.ts";
import { nodeClock } from "../lib/node/index.ts";
import { fetchAgentAddress, hasIdentity, hasLeader, readNodeName } from "./agent.ts";
import { checkEdge } from "./check.ts";
import { type Environment, isAgentListening, nodeProcesses, type Processes } from "./child.ts";
import { type Files, nodeFiles } from "./files.ts";
import { containerId } from "./handover/history.ts";
import { type LineSockets, nodeLineSockets } from "./handover/line-sockets.ts";
import { type HaproxySystem, nodeHaproxySystem } from "./haproxy/system.ts";
import { probeAgent } from "./health.ts";
import { edgeRegistrator, expectsLeases } from "./registrator.ts";
import { type EdgeSettings, parseEdgeSettings } from "./settings.ts";
import type { Probe } from "./supervisor.ts";

/** The questions that process 1 asks about the local agent (agent.ts). */
export interface AgentQueries {
	hasIdentity(): boolean;
	readNodeName(): string;
	isListening(): Promise<boolean>;
	hasLeader(): Promise<boolean>;
	fetchAddress(): Promise<string | undefined>;
	readonly probe: Probe;
}

/** Everything that `EdgeContainer` needs from outside, so that balancer/sim/ can replace it. */
export interface EdgeSystem {
	readonly containerId: string;
	/** Identifies the container's network namespace. */
	readonly network: string;
	readonly clock: Clock;
	readonly files: Files;
	readonly sockets: LineSockets;
	readonly processes: Processes;
	readonly haproxy: HaproxySystem;
	readonly haproxyClient: HaproxyClient;
	readonly agent: AgentQueries;
	readonly registrator: typeof edgeRegistrator;
	readonly expectsLeases: typeof expectsLeases;
	/** Parses the container's arguments and environment. Errors: `USAGE`, `OPTION_INVALID`. */
	readonly readSettings: () => EdgeSettings;
	readonly checkSettings: typeof checkEdge;
	readonly gatewayAddress: () => string | undefined;
	/** Ends process 1 immediately, and with it all other processes in the container. */
	readonly exit: (code: number) => void;
}

export function nodeEdgeSystem(args: readonly string[], env: Environment): EdgeSystem {
	return {
		containerId: containerId(readFileSync("/proc/self/mountinfo", "utf8")),
		network: readlinkSync("/proc/self/ns/net"),
		clock: nodeClock,
		files: nodeFiles,
		sockets: nodeLineSockets,
		processes: nodeProcesses,
		haproxy: nodeHaproxySystem,
		haproxyClient: nodeHaproxyClient,
		agent: {
			hasIdentity,
			readNodeName,
			isListening: isAgentListening,
			hasLeader,
			fetchAddress: fetchAgentAddress,
			probe: probeAgent,
		},
		registrator: edgeRegistrator,
		expectsLeases,
		readSettings: () => parseEdgeSettings(args, env),
		checkSettings: checkEdge,
		gatewayAddress,
		exit: (code) => process.exit(code),
	};
}
