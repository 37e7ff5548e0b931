import type {
	AgentMember,
	AgentService,
	BriefServiceSummary,
	HealthCheck,
	LostServer,
	MergedRoute,
	ProblemCode,
	Tool,
} from "../protocol/api/index.ts";
import type { noAgentCodes } from "../protocol/api/problems.ts";
import type { DeploymentProgress } from "../protocol/catalog/deployments.ts";
import type { CertificateFact } from "./machine/certificates.ts";
import type { DiskFact } from "./machine/disk.ts";
import type { ProcessFact } from "./machine/process.ts";

export type MemberFact = Pick<AgentMember, "Name" | "Addr" | "Port" | "Tags" | "Status">;

export type CheckFact = Pick<
	HealthCheck,
	"Node" | "CheckID" | "Name" | "Status" | "Notes" | "Output" | "ServiceID" | "ServiceName"
>;

/** A server in the Raft configuration, as the queried agent sees it. */
export interface ServerFact {
	readonly id: string;
	readonly name: string;
	/** The server's RPC address, as `address:port`. */
	readonly address: string;
	readonly isVoter: boolean;
	/** Whether gossip reports it as alive. */
	readonly isAlive: boolean;
	/** Whether a different server, without this server's data, is now running at its address. */
	readonly isReplaced: boolean;
	/** Whether autopilot considers it healthy; undefined without a leader. */
	readonly isHealthy: boolean | undefined;
	/** How many log entries it is behind the leader. */
	readonly behindCount: number;
}

/** A server's report on the etcd cluster that stores its log. */
export interface EtcdFact {
	/** `host:port` of the etcd member that the server is using. */
	readonly endpoint: string;
	readonly version: string;
	readonly isReachable: boolean;
	/** Whether etcd rejects the server's requests. If so, `isReachable` is false too. */
	readonly isRefused: boolean;
	readonly databaseBytes: number;
	readonly hasNoSpace: boolean;
}

/** The difference between another machine's clock and the local clock. HTTP dates are accurate only to the second. */
export interface ClockFact {
	readonly name: string;
	readonly aheadMs: number;
}

/** A request for facts that failed. `code` is the problem to report, and `subject` describes what was to be read. */
export interface FailedRequest {
	readonly code: ProblemCode;
	readonly subject: string;
	readonly error: string;
}

/**
 * All the data in which the rules (see `rules/`) look for problems. The agent reads it once, before any rule runs. No
 * field is optional, because a forgotten fact would silently switch its rule off.
 */
export interface Facts {
	readonly datacenter: string;
	/** Whether the facts describe a datacenter other than the queried agent's. */
	readonly isRemote: boolean;
	/** Time since the agent started or became the leader; infinite if unknown. */
	readonly startedAgoMs: number;
	/** disco's version on the queried agent, and the version of the Consul API that the agent implements. */
	readonly revision: string;
	readonly apiVersion: string;
	readonly clocks: readonly ClockFact[];
	/** `address:port` of the leader; empty if there is no leader. */
	readonly leader: string;
	/** Name and ID of the queried agent's node; empty if the token may not read the agent. */
	readonly node: string;
	readonly nodeId: string;
	readonly isServer: boolean;
	readonly isDev: boolean;
	readonly dataDir: string;
	readonly advertiseAddress: string;
	/** Whether the machine had the advertise address when the agent started, but has since lost it. */
	readonly isAddressGone: boolean;
	readonly httpAddresses: readonly string[];
	/** Whether script checks can be registered through the HTTP API (`enable_script_checks`). */
	readonly remoteScripts: boolean;
	/** Whether the agent runs the commands that `disco exec` sends. */
	readonly remoteExec: boolean;
	/** The networks from which HTTP writes are allowed (`allow_write_http_from`); empty if there is no restriction. */
	readonly writersAllowed: readonly string[];
	/** The known IP addresses of the agent's machine. */
	readonly machineAddresses: readonly string[];
	/** Whether ACLs are enabled with a default policy of deny. */
	readonly deniesByDefault: boolean;
	readonly members: readonly MemberFact[];
	/** The servers in the Raft configuration; empty if no server could be queried. */
	readonly servers: readonly ServerFact[];
	/** The reason why `servers` is empty, if the request for them failed. */
	readonly serversError: string | undefined;
	/** Failed servers that autopilot removed, or the reason why the leader did not list them. */
	readonly lostServers: readonly LostServer[] | { readonly error: string };
	/**
	 * Whether the servers keep their log in etcd (`-engine`). If so, they do not vote, and any of them can become the
	 * leader.
	 */
	readonly isOnEtcd: boolean;
	/** Undefined unless the queried agent is a server that uses etcd. */
	readonly etcd: EtcdFact | undefined;
	/**
	 * Node names that two agents have used recently. Each element is a name followed by the addresses, separated by
	 * spaces.
	 */
	readonly nameConflicts: readonly string[];
	/** Why the queried agent's last attempt to join other agents failed; undefined if it succeeded. */
	readonly joinFailure: { readonly code: ProblemCode; readonly text: string; readonly advice: string } | undefined;
	/** Whether the queried server has stopped its replicated log, for example because its disk is read-only. */
	readonly isLogStopped: boolean;
	/** How often the leader changed in the last ten minutes; undefined if the agent does not track this. */
	readonly leaderChanges: number | undefined;
	/** The services that are registered with the queried agent. */
	readonly services: readonly Pick<AgentService, "ID" | "Service" | "Address" | "Port" | "Meta">[];
	/**
	 * The checks in the datacenter that are not passing. If the catalog cannot be read, only the queried agent's checks
	 * are included.
	 */
	readonly unhealthy: readonly CheckFact[];
	/** The services of the datacenter; undefined if the catalog cannot be read. */
	readonly summaries: readonly BriefServiceSummary[] | undefined;
	/** Why the last message to a receiver of `DISCO_NOTIFY` was not delivered. Only the agent itself knows this. */
	readonly notifyFailures: readonly string[];
	/**
	 * The tools (such as registrators and template runners) whose agents the token may read, and the balancers among
	 * them.
	 */
	readonly tools: readonly Tool[];
	readonly balancers: readonly Tool[];
	/** Whether `tools` and `routes` are complete: the leader provided them, and ACLs did not filter anything out. */
	readonly knowsAllTools: boolean;
	readonly routes: readonly MergedRoute[];
	/** The deployment progress of each project whose lock is not held by a running `disco deploy`. */
	readonly deployments: ReadonlyMap<string, DeploymentProgress>;
	/** The same for each project whose lock is held. */
	readonly runningDeployments: ReadonlyMap<string, DeploymentProgress>;
	/** The secret keys that the servers cannot decrypt, and that the token may read. */
	readonly unreadableSecrets: readonly string[];
	/** Whether ACLs have filtered out any agents, nodes or services. */
	readonly isFiltered: boolean;
	/** The requests for facts that failed. */
	readonly unanswered: readonly FailedRequest[];
	/** The things that cannot be checked from this machine or with this token. They are not failures. */
	readonly unchecked: readonly string[];
	readonly disk: DiskFact | undefined;
	readonly process: ProcessFact | undefined;
	readonly certificates: readonly CertificateFact[];
}

/** The reason why no facts could be read: the agent does not respond, or the program that responds is not an agent. */
export interface NoFacts {
	readonly code: (typeof noAgentCodes)[number];
	readonly text: string;
}
