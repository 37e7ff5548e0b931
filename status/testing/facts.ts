import type { AgentMember } from "../../protocol/api/index.ts";
import type { Facts, ServerFact } from "../facts.ts";

/** Builds a gossip member, which is alive (status 1) by default. */
export function member(
	name: string,
	overrides: { status?: number; address?: string; tags?: Record<string, string> } = {},
): AgentMember {
	const { status = 1, address = "10.0.0.1", tags = {} } = overrides;
	return {
		Name: name,
		Addr: address,
		Port: 8301,
		Tags: { build: "1.14.4", ...tags },
		Status: status,
	} as unknown as AgentMember;
}

/** Builds the facts for a healthy server. Pass `isAlive: false` for a failed one. */
export function server(name: string, overrides: Partial<ServerFact> = {}): ServerFact {
	const address = `${name}:8300`;
	return {
		id: name,
		name,
		address,
		isVoter: true,
		isAlive: true,
		isReplaced: false,
		isHealthy: true,
		behindCount: 0,
		...overrides,
	};
}

export const serverMember = (name: string, status = 1, tags = {}) =>
	member(name, { status, tags: { role: "consul", id: name, ...tags } });

/** The facts for a single server without any problems. */
export const healthy: Facts = {
	lostServers: [],
	isRemote: false,
	startedAgoMs: 60_000,
	tools: [],
	balancers: [],
	knowsAllTools: true,
	datacenter: "dc1",
	revision: "disco-1.0.0",
	apiVersion: "1.14.4",
	clocks: [{ name: "n1", aheadMs: 0 }],
	leader: "n1:8300",
	node: "n1",
	nodeId: "n1",
	isServer: true,
	isDev: false,
	dataDir: "/data",
	advertiseAddress: "10.0.0.1",
	httpAddresses: ["tcp://127.0.0.1:8500"],
	remoteScripts: true,
	remoteExec: false,
	writersAllowed: [],
	machineAddresses: ["10.0.0.1"],
	deniesByDefault: false,
	isAddressGone: false,
	serversError: undefined,
	notifyFailures: [],
	deployments: new Map(),
	runningDeployments: new Map(),
	unreadableSecrets: [],
	members: [serverMember("n1")],
	servers: [server("n1")],
	isOnEtcd: false,
	etcd: undefined,
	nameConflicts: [],
	joinFailure: undefined,
	isLogStopped: false,
	leaderChanges: 1,
	services: [],
	unhealthy: [],
	summaries: [],
	routes: [],
	isFiltered: false,
	unanswered: [],
	unchecked: [],
	disk: { dir: "/data", freeBytes: 1e12, freeFiles: 1e6, isWritable: true, mode: 0o700 },
	process: { pid: 1, openFiles: 40, openFilesMax: 65_536 },
	certificates: [],
};
