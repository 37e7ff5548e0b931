import type { DeploymentProgress } from "../../catalog/deployments.ts";
import type {
	AgentCheck,
	AgentMember,
	AgentService,
	BriefServiceSummary,
	HealthCheck,
	LostServer,
	MergedRoute,
	ProblemCode,
	Tool,
} from "../index.ts";
import type { noAgentCodes } from "../problems.ts";
import type { CertificateFact } from "./machine/certificates.ts";
import type { DiskFact } from "./machine/disk.ts";
import type { ProcessFact } from "./machine/process.ts";

export type MemberFact = Pick<AgentMember, "Name" | "Addr" | "Port" | "Tags" | "Status">;

export type CheckFact = Pick<
	HealthCheck,
	"Node" | "CheckID" | "Name" | "Status" | "Notes" | "Output" | "ServiceID" | "ServiceName"
>;

/** `found`: the name has an address; `unknown`: it has none; `silent`: the server does not answer. */
export type DnsAnswer = "found" | "unknown" | "silent";

/** A node of the catalog, with the fields that the rules need. */
export interface NodeFact {
	readonly node: string;
	readonly address: string;
	readonly isExternal: boolean;
	readonly services: readonly {
		readonly id: string;
		readonly name: string;
		readonly address: string;
		readonly port: number;
	}[];
	readonly hasAgentCheck: boolean;
}

/** A server of the replicated log, as the queried agent sees it. */
export interface ServerFact {
	readonly id: string;
	readonly name: string;
	/** `address:port` of the server port. */
	readonly address: string;
	readonly isVoter: boolean;
	/** Whether gossip reaches it. */
	readonly isAlive: boolean;
	/** Whether another server, which lacks its data, runs at its address. */
	readonly isReplaced: boolean;
	/** Whether autopilot considers it healthy; undefined without a leader. */
	readonly isHealthy: boolean | undefined;
	/** Number of entries that it lacks, compared with the leader. */
	readonly behindCount: number;
}

/** What a server reports about the etcd cluster with its log. */
export interface EtcdFact {
	/** `host:port` of the member in use. */
	readonly endpoint: string;
	readonly version: string;
	readonly isReachable: boolean;
	/** Whether etcd is not reachable because it refuses the server. */
	readonly isRefused: boolean;
	readonly databaseBytes: number;
	readonly hasNoSpace: boolean;
}

/** Shows how many members of a pool have the same gossip keys. */
export interface KeyringFact {
	readonly pool: string;
	readonly memberCount: number;
	/** Number of members for each key. The keys themselves are secret and are not stored. */
	readonly installed: readonly number[];
	readonly primary: readonly number[];
}

/** The difference between a machine's clock and this one's. HTTP has only whole seconds. */
export interface ClockFact {
	readonly name: string;
	readonly aheadMs: number;
}

/** A request that failed, with the code of its problem. */
export interface Unanswered {
	readonly code: ProblemCode;
	readonly subject: string;
	readonly error: string;
}

/** Everything that the rules check, read once. Only `disco doctor` reads what takes long in a large datacenter. */
export interface Facts {
	readonly datacenter: string;
	/** Whether the datacenter is not that of the queried agent. */
	readonly isRemote: boolean;
	/** Time since the agent started, or since it began to lead. It is infinite if that is unknown. */
	readonly startedAgoMs: number;
	/** The queried agent's own version, and the version of its API. */
	readonly revision: string;
	readonly apiVersion: string;
	readonly clocks: readonly ClockFact[];
	/** `address:port` of the leader; empty if no server leads. */
	readonly leader: string;
	/** Name and ID of the queried agent's node; empty if the facts about the agent are hidden. */
	readonly node: string;
	readonly nodeId: string;
	readonly isServer: boolean;
	readonly isDev: boolean;
	readonly dataDir: string;
	readonly advertiseAddress: string;
	/** Whether the machine had that address when the agent started, and has lost it since. */
	readonly isAddressGone?: boolean;
	readonly httpAddresses: readonly string[];
	readonly remoteScripts: boolean;
	readonly remoteExec: boolean;
	/** Networks that may write (`allow_write_http_from`). */
	readonly writersAllowed: readonly string[];
	/** The known IP addresses of the agent's machine. */
	readonly machineAddresses: readonly string[];
	/** Whether access control is on and denies everything that no policy allows. */
	readonly deniesByDefault: boolean;
	readonly domain: string;
	/** The answer of the agent's DNS for the agent's own node; undefined if DNS is off or was not queried. */
	readonly dns: DnsAnswer | undefined;
	/** The answer of `-resolver` to the same question. */
	readonly resolver: { readonly address: string; readonly answer: DnsAnswer } | undefined;
	readonly members: readonly MemberFact[];
	/** Servers of the replicated log; empty if no server could be queried. */
	readonly servers: readonly ServerFact[];
	/** The reason why `servers` is empty, if the request for them failed. */
	readonly serversError?: string | undefined;
	/** Failed servers that autopilot removed, or the reason why the leader did not list them. */
	readonly lostServers: readonly LostServer[] | { readonly error: string };
	/** Whether the servers keep their log in etcd (`-engine`). Then they do not vote, and each of them can lead. */
	readonly isOnEtcd: boolean;
	/** Undefined if the queried agent is not such a server. */
	readonly etcd: EtcdFact | undefined;
	/** Names that two agents used recently, with their addresses. */
	readonly nameConflicts: readonly string[];
	/** Why the queried agent could not join others when it last tried; undefined if it could. */
	readonly joinFailure: { readonly code: ProblemCode; readonly text: string; readonly advice: string } | undefined;
	/** Whether the queried server stopped its replicated log, for example because its disk can only be read. */
	readonly isLogStopped: boolean;
	/** How often the leader changed in the last ten minutes; undefined if the agent does not count that. */
	readonly leaderChanges: number | undefined;
	readonly keyrings: readonly KeyringFact[];
	/** The services that are registered at the queried agent. */
	readonly services: readonly Pick<AgentService, "ID" | "Service" | "Address" | "Port" | "Meta">[];
	readonly checks: readonly AgentCheck[];
	/** Checks of the whole datacenter that do not pass. If the catalog cannot be read, only those of the queried agent. */
	readonly unhealthy: readonly CheckFact[];
	/** The services of the datacenter; undefined if the catalog cannot be read. */
	readonly summaries: readonly BriefServiceSummary[] | undefined;
	/** Why the last message to a receiver of `DISCO_NOTIFY` was not delivered. Only the agent itself knows this. */
	readonly notifyFailures?: readonly string[];
	/** The tools whose agents the token may read, and the balancers among them. */
	readonly tools: readonly Tool[];
	readonly balancers: readonly Tool[];
	/** Whether the leader has listed the tools, and has hidden none of them and none of their routes. */
	readonly knowsAllTools: boolean;
	readonly routes: readonly MergedRoute[];
	/** The progress of the projects whose locks no `disco deploy` holds. */
	readonly deployments?: ReadonlyMap<string, DeploymentProgress>;
	/** Whether access control has hidden agents, nodes or services. */
	readonly isFiltered: boolean;
	readonly unanswered: readonly Unanswered[];
	/** The things that cannot be checked from this machine or with this token, although nothing has failed. */
	readonly unchecked: readonly string[];
	/** IDs of services of the queried agent whose address refuses connections. */
	readonly closedPorts: readonly string[];
	readonly nodes: readonly NodeFact[];
	readonly disk: DiskFact | undefined;
	readonly process: ProcessFact | undefined;
	readonly certificates: readonly CertificateFact[];
}

/** Why no facts could be read: the agent does not answer, or the program that answers is not an agent. */
export interface NoFacts {
	readonly code: (typeof noAgentCodes)[number];
	readonly text: string;
}
