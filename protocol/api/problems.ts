import type { DomainGroup } from "./domains.ts";
import type { LostServer } from "./operator.ts";
import type { MergedRoute } from "./routes.ts";
import { toolProblemCodes } from "./tools.ts";

/**
 * The codes of problems that mean that some data could not be read, so other problems may have gone undetected.
 *
 * In this file, long lists are split into groups of related codes only to keep them compact.
 */
export const unknownCodes = [
	...(["starting", "token-limited", "datacenter-remote", "servers-unknown", "services-unknown"] as const),
	...(["nodes-unknown", "routes-unknown", "gossip-keys-unknown", "route-missing"] as const),
];

/** The codes of problems that mean that the CLI cannot query the agent. An agent never reports them. */
export const noAgentCodes = [
	"agent-unreachable",
	"agent-silent",
	"not-an-agent",
	"token-refused",
	"port-taken",
] as const;

/** The codes of problems that explain why an agent cannot join other agents. */
export const joinCodes = [
	...(["datacenter-differs", "discovery-failed", "gossip-key-differs", "join-failed", "join-unreachable"] as const),
	"node-id-double",
] as const;

/**
 * All problem codes. They are stable across versions, and docs/reference/problems.md explains them. The list is built
 * with a pure call instead of spreads, so that the bundler can drop it from the web UI.
 */
export const problemCodes = /* @__PURE__ */ [
	unknownCodes,
	noAgentCodes,
	joinCodes,
	toolProblemCodes,
	["balancer-missing", "balancer-not-ready", "balancer-silent", "balancer-problem"] as const,
	["registrator-silent", "tool-not-ready", "tool-problem", "network-not-connected", "leases-unavailable"] as const,
	["route-down", "route-refused", "route-degraded", "route-updating", "domain-failing"] as const,
	["deploy-unfinished", "deploy-missed", "deploy-failed"] as const,
	["service-down", "service-degraded", "service-maintenance", "service-critical", "service-warning"] as const,
	["node-critical", "node-warning", "check-timeout", "ttl-expired", "maintenance", "port-closed"] as const,
	["service-orphaned", "node-orphaned", "node-address-double", "instance-double", "port-unpublished"] as const,
	["service-shared", "service-starting"] as const,
	["no-leader", "server-failed", "server-lost", "no-spare-server", "servers-even", "server-unhealthy"] as const,
	["server-separate", "server-stopped", "leader-changes-often", "two-incarnations"] as const,
	["backup-old", "backup-failed", "notify-failed", "state-large", "state-full", "disk-low", "disk-full"] as const,
	["etcd-unreachable", "etcd-refused", "etcd-no-space", "etcd-database-large"] as const,
	["member-failed", "version-differs", "advertise-loopback", "clock-differs", "name-double"] as const,
	["agent-token-rejected", "secret-unreadable"] as const,
	["address-gone", "gossip-keys-differ", "scripts-open", "remote-exec-open", "api-open"] as const,
	["dns-silent", "dns-node-unknown", "dns-denied", "dns-not-forwarded", "name-not-dns"] as const,
	["node-name-not-dns", "folder-unwritable", "folder-open", "descriptors-few"] as const,
	["certificate-expired", "certificate-early", "certificate-expires"] as const,
].flat();

/** A known problem code. A newer agent may send codes that this type does not list. */
export type ProblemCode = (typeof problemCodes)[number];

/** The codes of problems that mean that a balancer's routes may be broken or unknown. */
export const balancerCodes: readonly ProblemCode[] = [
	...(["starting", "routes-unknown", "route-missing", "balancer-missing", "balancer-not-ready"] as const),
	...(["dns-record-foreign", "dns-records-failed", "public-address-unknown"] as const),
	...(["balancer-silent", "balancer-problem", "balancer-down", "port-in-use", "reload-failed"] as const),
	"side-job-failed",
	...(["partial-invalid", "http3-unavailable", "link-down", "routes-stale"] as const),
];

/** Something that is wrong, or that could not be read. */
export interface Problem {
	readonly Code: ProblemCode;
	/**
	 * - `failure`: clients are affected, or data is at risk.
	 * - `warning`: the problem may become a failure, a setting has no effect, or some data is unknown.
	 */
	readonly Severity: "warning" | "failure";
	readonly Subject: { readonly Kind: "route" | "service" | "node" | "cluster" | "tool"; readonly Name: string };
	/** When the problem began. If that is not recorded, this is the time at which the agent first noticed the problem. */
	readonly Since: string;
	/** The failure and its cause. */
	readonly Text: string;
	/** The next step for the operator. It may have several lines. */
	readonly Advice?: string;
	/** The cause alone, for tables that show the subject in another column. */
	readonly Reason?: string;
	/** For services and routes: how many instances receive requests, and how many there are in total. */
	readonly Instances?: ReadyCount;
	/** For a crashed container: the services that it provides when it is running. */
	readonly Services?: readonly string[];
	/** For routes: set if visitors give up waiting. */
	readonly IsHanging?: true;
	/**
	 * Set if this problem only adds detail to another one in the list, such as the failing check of a service that is
	 * down. A short list can omit it.
	 */
	readonly IsDetail?: true;
}

interface ReadyCount {
	readonly Ready: number;
	readonly Total: number;
}

/** The status of a datacenter with all its problems, as `/v1/disco/verdict` returns it. */
export interface ClusterStatus {
	/** `unknown` means that no problem was found, but something could not be read. */
	readonly Status: "ok" | "unknown" | "warning" | "failure";
	/** One sentence about the worst kinds of problems, without a full stop. */
	readonly Headline: string;
	/** Failures come first. The number of problems per code is capped. */
	readonly Problems: readonly Problem[];
	/** The number of problems for each code, including those that are not listed. */
	readonly Counts: Readonly<Partial<Record<ProblemCode, number>>>;
	/** The things that cannot be checked from this machine. They are not failures. */
	readonly Unchecked: readonly string[];
	/** Absent if the token may not read the agent, and for other datacenters. */
	readonly Overview?: StatusOverview;
	/** The routes of all balancers. Present only with `?routes`. */
	readonly Routes?: readonly MergedRoute[];
	/** The services' domains that are pending or have a problem. Present only with `?routes`, and if there are any. */
	readonly Domains?: readonly DomainGroup[];
	/** The balancers that are reporting. Present only with `?routes`. */
	readonly Balancers?: readonly {
		readonly Host: string;
		readonly RoutesLeftOut: number;
		readonly Node: string;
		readonly StartedAt: string;
	}[];
}

/** The figures that `disco status` prints below the problems. */
export interface StatusOverview {
	readonly Node: string;
	readonly Datacenter: string;
	readonly Revision: string;
	readonly ApiVersion: string;
	/** `address:port` of the leader; empty if there is no leader. */
	readonly Leader: string;
	readonly FailureTolerance: number;
	/** Empty if the servers could not be read. */
	readonly Servers: readonly {
		readonly ID: string;
		readonly Node: string;
		readonly Address: string;
		readonly Voter: boolean;
		readonly Alive: boolean;
		readonly Leader: boolean;
		readonly EntriesBehind: number;
	}[];
	/** The failed servers that autopilot has removed; null if they could not be read. */
	readonly LostServers: readonly LostServer[] | null;
	/** Present only if the queried agent is a server that keeps its log in etcd. */
	readonly Etcd?: {
		readonly Endpoint: string;
		readonly Version: string;
		readonly Reachable: boolean;
		readonly Refused: boolean;
		readonly DatabaseBytes: number;
		readonly NoSpace: boolean;
	};
	readonly Agents: Readonly<Record<"Alive" | "Failed" | "Left", readonly string[]>>;
	/** Whether any live server makes backups. */
	readonly MakesBackups: boolean;
	/** The newest backup; null if no server has one. */
	readonly Backup: {
		readonly Node: string;
		readonly Time: string;
		readonly AgeSeconds: number;
		/** Whether that server has a `backup.command`. */
		readonly HasCommand: boolean;
	} | null;
	readonly Certificates: readonly { readonly Source: string; readonly ValidUntil: string }[];
	/** How many servers, nodes, routes and services are healthy. `Services` is null if the services could not be read. */
	readonly Healthy: Readonly<Record<"Servers" | "Nodes" | "Routes", ReadyCount>> & {
		readonly Services: ReadyCount | null;
	};
}

/** The result of `/v1/disco/notify/test` for one receiver. */
export interface NotifyResult {
	/** The receiver's position in `DISCO_NOTIFY` and its format, without the URL. */
	readonly Receiver: string;
	/** Empty if the receiver accepted the message. */
	readonly Error: string;
}
