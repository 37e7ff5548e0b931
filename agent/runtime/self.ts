import { arch, cpus, platform } from "node:os";
import { hostPort } from "../../lib/net/ip-address.ts";
import { ownAddresses } from "../../lib/net/machine-addresses.ts";
import { apiVersion, version } from "../../lib/version.ts";
import { deniesByDefault, type RuntimeConfig } from "../config/index.ts";
import type { EtcdStats } from "../etcd/index.ts";
import { nodeMeta } from "../gossip/pool/index.ts";
import type { AgentMemberRecord, LocalAgent } from "../local/index.ts";
import type { LogState } from "../raft/index.ts";

const addressesAtStart = ownAddresses();
/** Read on first use and only once, because `cpus` reads several files for each CPU. */
let cpuCount: number | undefined;

export interface SelfDependencies {
	readonly config: RuntimeConfig;
	readonly nodeId: string;
	readonly local: LocalAgent;
	/** Undefined on a client agent. */
	readonly logState: (() => LogState) | undefined;
	/** Returns the leader's `host:port`, or an empty string if it is unknown. Set only on servers. */
	readonly leaderAddress?: (() => string) | undefined;
	/** Returns the `host:port` of each Raft server. Set only on servers. */
	readonly peerAddresses?: (() => readonly string[]) | undefined;
	/** Returns the statistics of etcd. Set only on servers whose log is in etcd. */
	readonly etcd?: (() => EtcdStats) | undefined;
	/** Returns the number of servers that this agent can send requests to. */
	readonly knownServerCount: () => number;
	/** Returns the number of known datacenters. Set only on servers. */
	readonly knownDatacenterCount?: (() => number) | undefined;
	/** Returns the members of the WAN pool. Set only on servers. */
	readonly wanMembers?: (() => readonly AgentMemberRecord[]) | undefined;
	/** Returns how often the leader changed in the last ten minutes. Set only on servers. */
	readonly leaderChangeCount?: (() => number) | undefined;
	/** Whether this is a server that listens for other agents only on loopback, and refuses them. */
	readonly isAlone?: boolean | undefined;
	/** Returns the node names that two agents in the pool have recently used at the same time. */
	readonly nameConflicts: () => readonly string[];
	/** Returns why this agent failed to join other agents, or undefined if it has not failed. */
	readonly joinFailure: () => { readonly code: string; readonly text: string; readonly advice: string } | undefined;
}

/** Returns the body of `/v1/agent/self`, which `disco info` also prints. The names and texts are part of the API. */
export function selfBody(deps: SelfDependencies) {
	const { config, nodeId, local } = deps;
	const [member] = local.members();

	return {
		Config: {
			Datacenter: config.datacenter,
			PrimaryDatacenter: config.primaryDatacenter,
			NodeName: config.nodeName,
			NodeID: nodeId,
			Revision: `disco-${version}`,
			Server: config.server,
			// Clients derive the available features from this version.
			Version: apiVersion,
			BuildDate: "1970-01-01T00:00:01Z",
		},
		Coord: null,
		DebugConfig: debugConfig(config),
		Member: {
			Name: config.nodeName,
			Addr: config.advertiseAddress,
			Port: config.ports.serfLan,
			Tags: member?.tags ?? {},
			// Status 1 means alive. The protocol versions are those of Consul's gossip.
			Status: 1,
			ProtocolMin: 1,
			ProtocolMax: 5,
			ProtocolCur: 2,
			DelegateMin: 2,
			DelegateMax: 5,
			DelegateCur: 4,
		},
		Stats: buildStats(deps),
		Meta: nodeMeta(config),
	};
}

/** Returns the part of the configuration that `disco doctor` checks, without secrets. */
function debugConfig(config: RuntimeConfig): Readonly<Record<string, unknown>> {
	const listenUrls = (scheme: string, { addresses, port }: RuntimeConfig["http"]) => {
		if (port < 0) return [];
		return addresses.map((address) => {
			if (address.startsWith("unix://")) return address;
			const host = address.includes(":") ? `[${address}]` : address;
			return `${scheme}://${host}:${port}`;
		});
	};

	return {
		ClientAddrs: config.clientAddresses,
		DNSAddrs: [...listenUrls("tcp", config.dnsListen), ...listenUrls("udp", config.dnsListen)],
		DNSDomain: `${config.dns.domain}.`,
		DNSOnlyPassing: config.dns.onlyPassing,
		DNSPort: config.dnsListen.port,
		DNSUDPAnswerLimit: config.dns.udpAnswerLimit,
		DataDir: config.dataDir,
		DevMode: config.dev,
		DisableRemoteExec: !config.remoteExec,
		AllowWriteHTTPFrom: config.httpSettings.allowWriteFrom,
		// `consul debug` reads this. If it is false, the command does not request Go profiles.
		EnableDebug: false,
		EnableLocalScriptChecks: config.scriptChecks.file,
		EnableRemoteScriptChecks: config.scriptChecks.api && (config.compat || deniesByDefault(config.acl)),
		HTTPAddrs: listenUrls("tcp", config.http),
		HTTPSAddrs: listenUrls("tcp", config.https),
		ACLsEnabled: config.acl.enabled,
		ACLResolverSettings: {
			ACLsEnabled: config.acl.enabled,
			ACLDefaultPolicy: config.acl.defaultPolicy,
			ACLDownPolicy: config.acl.downPolicy,
		},
		ACLEnableKeyListPolicy: config.acl.keyListPolicy,
		ACLTokenReplication: config.acl.tokenReplication,
		// Consul's clients read the following fields.
		SerfAdvertiseAddrLAN: `tcp://${hostPort(config.advertiseAddress, config.ports.serfLan)}`,
		ConnectEnabled: false,
		GRPCPort: -1,
		GRPCTLSPort: -1,
	};
}

/**
 * Returns the sections that `disco info` prints. All values are strings, as in Consul. Only servers have a Raft log.
 */
function buildStats(deps: SelfDependencies): Readonly<Record<string, Readonly<Record<string, string>>>> {
	const { config, local, leaderAddress, peerAddresses } = deps;
	const log = deps.logState?.();
	const checks = [...local.checks().values()];
	const acl = config.acl.enabled ? "enabled" : "disabled";
	const failure = deps.joinFailure();

	const serfStats = (members: readonly AgentMemberRecord[]) => {
		const countWithStatus = (expectedStatus: string) =>
			String(members.filter(({ status }) => status === expectedStatus).length);
		return {
			encrypted: String(config.encrypted),
			failed: countWithStatus("failed"),
			left: countWithStatus("left"),
			members: String(members.length),
		};
	};

	return {
		agent: {
			check_monitors: String(checks.filter(({ registered }) => registered.kind === "script").length),
			check_ttls: String(checks.filter(({ registered }) => registered.kind === "ttl").length),
			checks: String(checks.length),
			services: String(local.services().size),
		},
		build: { prerelease: "", revision: `disco-${version}`, version: apiVersion },
		consul:
			log === undefined
				? { acl, known_servers: String(deps.knownServerCount()), server: "false" }
				: {
						acl,
						bootstrap: String(config.bootstrap),
						known_datacenters: String(deps.knownDatacenterCount?.() ?? 1),
						leader: String(log.role === "leader"),
						leader_addr: leaderAddress?.() ?? "",
						leader_changes: String(deps.leaderChangeCount?.() ?? 0),
						server: "true",
					},
		...(deps.etcd === undefined ? {} : { etcd: etcdStats(deps.etcd()) }),
		...(log === undefined ? {} : { raft: raftStats(log, peerAddresses?.() ?? []) }),
		runtime: {
			arch: arch(),
			cpu_count: String(countCpus()),
			node: process.version,
			os: platform(),
			resident_bytes: String(process.memoryUsage.rss()),
		},
		serf_lan: {
			...serfStats(local.members()),
			...(hasLostAddress(config.advertiseAddress) ? { address_gone: "true" } : {}),
			...(deps.isAlone ? { refuses_agents: "true" } : {}),
			name_conflicts: deps.nameConflicts().join("; "),
			...(failure === undefined
				? {}
				: { join_failure: failure.code, join_failure_text: failure.text, join_failure_advice: failure.advice }),
		},
		...(log === undefined ? {} : { serf_wan: serfStats(deps.wanMembers?.() ?? local.members().slice(0, 1)) }),
	};
}

/**
 * Returns whether the machine had this address at startup and no longer has it. An address that it never had is not
 * reported as lost, because behind NAT it is normal that no interface has the advertised address.
 */
function hasLostAddress(address: string): boolean {
	return addressesAtStart.includes(address) && !ownAddresses().includes(address);
}

function countCpus(): number {
	cpuCount ??= cpus().length;
	return cpuCount;
}

function etcdStats(stats: EtcdStats): Readonly<Record<string, string>> {
	return {
		database_bytes: String(stats.databaseBytes),
		endpoint: stats.endpoint,
		no_space: String(stats.hasNoSpace),
		reachable: String(stats.isReachable),
		refused: String(stats.isRefused),
		snapshot_bytes: String(stats.snapshotBytes),
		version: stats.version,
	};
}

const raftStateNames: Readonly<Record<LogState["role"], string>> = {
	leader: "Leader",
	follower: "Follower",
	candidate: "Candidate",
	stopped: "Shutdown",
	failed: "Shutdown",
};

function raftStats(log: LogState, peers: readonly string[]): Readonly<Record<string, string>> {
	return {
		applied_index: String(log.appliedIndex),
		commit_index: String(log.appliedIndex),
		fsm_pending: String(log.pendingCount),
		last_contact: String(log.lastContactMs),
		last_log_index: String(log.lastIndex),
		last_snapshot_index: String(log.snapshotIndex),
		num_peers: String(Math.max(0, peers.length - 1)),
		state: raftStateNames[log.role],
		term: String(log.term),
	};
}
