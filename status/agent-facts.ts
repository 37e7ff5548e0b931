import { hostPort } from "../lib/net/ip-address.ts";
import { memberStatus } from "../protocol/api/index.ts";
import { joinCodes } from "../protocol/api/problems.ts";
import type { EtcdFact, Facts, MemberFact, ServerFact } from "./facts.ts";

// Converts API responses into `Facts`, the input of the rules that detect problems. The agent uses this module, and so
// does `disco status` with Consul.

/**
 * The node name that the API reports, like Consul, for a server in the Raft configuration that matches no gossip
 * member.
 */
const unknownNode = "(unknown)";

/** The fields of `/v1/agent/self` from which facts are derived. */
export interface SelfBody {
	readonly Config: Readonly<Record<"Datacenter" | "NodeName" | "NodeID" | "Version" | "Revision", string>> & {
		readonly Server: boolean;
	};
	readonly Member: Pick<MemberFact, "Addr">;
	readonly Stats?: Readonly<Record<string, Readonly<Record<string, string>>>>;
	readonly DebugConfig?: Readonly<Record<string, unknown>>;
}

/** Extracts the facts about an agent from its `/v1/agent/self` response. */
export function extractSelfFacts({
	Config: config,
	Member: member,
	Stats: stats = {},
	DebugConfig: debug = {},
}: SelfBody) {
	return {
		datacenter: config.Datacenter,
		revision: config.Revision,
		apiVersion: config.Version,
		node: config.NodeName,
		nodeId: config.NodeID,
		isServer: config.Server,
		isDev: debug["DevMode"] === true,
		dataDir: String(debug["DataDir"] ?? ""),
		advertiseAddress: member.Addr,
		isAddressGone: stats["serf_lan"]?.["address_gone"] === "true",
		httpAddresses: [...toStrings(debug["HTTPAddrs"]), ...toStrings(debug["HTTPSAddrs"])],
		remoteScripts: debug["EnableRemoteScriptChecks"] === true,
		remoteExec: debug["DisableRemoteExec"] === false,
		writersAllowed: toStrings(debug["AllowWriteHTTPFrom"]),
		deniesByDefault: stats["consul"]?.["acl"] === "enabled" && readDefaultPolicy(debug) !== "allow",
		etcd: parseEtcdStats(stats["etcd"]),
		nameConflicts: (stats["serf_lan"]?.["name_conflicts"] ?? "").split("; ").filter((each) => each !== ""),
		joinFailure: parseJoinFailure(stats["serf_lan"]),
		isLogStopped: stats["raft"]?.["state"] === "Shutdown",
		leaderChanges: parseCount(stats["consul"]?.["leader_changes"]),
	} satisfies Partial<Facts>;
}

/** Combines the servers in the Raft configuration with their autopilot health and their gossip status. */
export function buildServerFacts(
	configured: readonly {
		readonly ID: string;
		readonly Node: string;
		readonly Address: string;
		readonly Voter: boolean;
	}[],
	health: readonly {
		readonly ID: string;
		readonly Healthy: boolean;
		readonly Leader: boolean;
		readonly LastIndex: number;
	}[],
	members: readonly MemberFact[],
): readonly ServerFact[] {
	const healthById = new Map(health.map((server) => [server.ID, server]));
	const leaderIndex = Math.max(0, ...health.filter(({ Leader }) => Leader).map(({ LastIndex }) => LastIndex));

	const statusById = new Map(members.map((member) => [member.Tags["id"] ?? member.Name, member.Status]));
	const aliveAddresses = new Set(
		members
			.filter(({ Status }) => Status === memberStatus.alive)
			.map(({ Addr, Tags }) => hostPort(Addr, Number(Tags["port"]))),
	);

	return configured.map((server) => {
		const serverHealth = healthById.get(server.ID);
		const isAlive = statusById.get(server.ID) === memberStatus.alive;

		return {
			id: server.ID,
			name: server.Node === unknownNode ? "" : server.Node,
			address: server.Address,
			isVoter: server.Voter,
			isAlive,
			// If this server is dead but its address is in use, a different server has taken its place.
			isReplaced: !isAlive && aliveAddresses.has(server.Address),
			isHealthy: serverHealth?.Healthy,
			behindCount: serverHealth === undefined ? 0 : Math.max(0, leaderIndex - serverHealth.LastIndex),
		};
	});
}

/** Returns whether the servers keep their log in etcd, which they announce in a gossip tag. */
export function isOnEtcd(members: readonly MemberFact[]): boolean {
	return members.some(({ Tags, Status }) => Status === memberStatus.alive && Tags["disco_engine"] === "etcd");
}

/** Returns the RPC addresses of the live servers that use TLS. */
export function listTlsServers(members: readonly MemberFact[]) {
	return members
		.filter(({ Tags, Status }) => Tags["role"] === "consul" && Tags["use_tls"] === "1" && Status === memberStatus.alive)
		.map(({ Name, Addr, Tags }) => ({ name: Name, host: Addr, port: Number(Tags["port"]) }));
}

/** Converts the elements of an array to strings. Returns an empty list for any other value. */
export function toStrings(value: unknown): readonly string[] {
	return Array.isArray(value) ? value.map(String) : [];
}

function parseJoinFailure(stats: Readonly<Record<string, string>> = {}): Facts["joinFailure"] {
	const { join_failure: reportedCode, join_failure_text: text = "", join_failure_advice: advice = "" } = stats;
	if (reportedCode === undefined) return undefined;

	// The stats spell the code as `JOIN_FAILED`. A code that this version does not know becomes the generic one.
	const normalizedCode = reportedCode.toLowerCase().replaceAll("_", "-");
	const code = joinCodes.find((each) => each === normalizedCode) ?? "join-failed";
	return { code, text, advice };
}

function parseCount(text: string | undefined): number | undefined {
	return text === undefined || !/^\d+$/.test(text) ? undefined : Number(text);
}

function parseEtcdStats(stats: Readonly<Record<string, string>> | undefined): EtcdFact | undefined {
	if (stats === undefined) return undefined;

	return {
		endpoint: stats["endpoint"] ?? "",
		version: stats["version"] ?? "",
		isReachable: stats["reachable"] === "true",
		databaseBytes: Number(stats["database_bytes"] ?? 0),
		isRefused: stats["refused"] === "true",
		hasNoSpace: stats["no_space"] === "true",
	};
}

/** Returns the default ACL policy, or "deny" if the agent does not report it. */
function readDefaultPolicy(debug: Readonly<Record<string, unknown>>): unknown {
	const settings = debug["ACLResolverSettings"];
	return typeof settings === "object" && settings !== null && "ACLDefaultPolicy" in settings
		? settings.ACLDefaultPolicy
		: "deny";
}
