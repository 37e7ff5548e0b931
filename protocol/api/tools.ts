import type { DomainsReport } from "./domains.ts";
import type { RouteReport } from "./routes.ts";
import type { ToolChange } from "./trace.ts";

/**
 * A part of the registry that a program reads: a service, a node, a key, or all keys under a prefix. An empty name
 * matches everything of that kind.
 */
export interface Use {
	readonly Kind: "service" | "node" | "key" | "prefix";
	readonly Name: string;
	/** The tag by which a file selects a service's instances. */
	readonly Tag?: string;
	/** Further tags that the instances must also have. */
	readonly OtherTags?: readonly string[];
	/** Identifies a filter or a prepared query. The instances that it rejects are in `LeftOut`, with the same value. */
	readonly Selector?: string;
	/** The statuses by which a file selects a service's instances, separated by commas. Default: `passing`. */
	readonly Statuses?: string;
}

/** An instance that a file has read, but does not list. */
export interface LeftOutInstance {
	readonly Node: string;
	readonly ID: string;
	readonly Reason: string;
	/** If set, only the uses with this `Selector` leave the instance out. */
	readonly Selector?: string;
}

/** The most instances that are reported as left out of one file. */
export const leftOutMax = 100;

/** A program that depends on a service, node or key: an element of `/v1/disco/consumers`. */
export interface Consumer {
	/** `watch`: the program waits for changes over HTTP. `dns`: it looks up the name in DNS. */
	readonly Kind: "watch" | "dns";
	/**
	 * The tool's name if the client is one of disco's tools, otherwise its `User-Agent`. Empty if unknown, and for DNS.
	 */
	readonly Client: string;
	/** Identifies the process of one of disco's tools; otherwise empty. */
	readonly ClientID: string;
	/** The host that the tool reported, otherwise the name of the node or the IP address from which the request came. */
	readonly Host: string;
	/** IP address of the client. */
	readonly Address: string;
	/** The node whose agent the client queries. */
	readonly Node: string;
	/** The service whose instances have the client's address. Empty unless exactly one service matches. */
	readonly Service: string;
	/** Path of the request, or the name that was looked up. */
	readonly Request: string;
	/** Time of the first request. */
	readonly Since: string;
	/** Time of the latest request. */
	readonly LastSeen: string;
	/** The files that the tool renders from this data. */
	readonly Files: readonly Pick<ToolFile, "Name" | "Destination" | "State" | "ChangedAt">[];
}

/** A file or a program that one of disco's tools keeps up to date. */
export interface ToolFile {
	/** Name of the template or the source. */
	readonly Name: string;
	/** Path of the written file; empty if there is none. */
	readonly Destination: string;
	/**
	 * `rendered`: up to date. `waiting`: some data has not arrived yet. `failed`: the last change could not be applied.
	 * `stale`: the data is too old.
	 */
	readonly State: "rendered" | "waiting" | "failed" | "stale";
	/** Set together with `stale` if the tool's reports no longer arrive, so that the real state is unknown. */
	readonly IsUnknown?: boolean;
	/** Set while `-wait` delays a change. The state stays `rendered`, because that is no problem. */
	readonly IsHeldBack?: boolean;
	/** Set if the file's proxy is down, or is seen to serve something else. */
	readonly HasProxyProblem?: boolean;
	/** The data that is still missing, each with the reason. */
	readonly WaitsFor: readonly string[];
	readonly Uses: readonly Use[];
	/** Only disco-template sends this, and older agents do not pass it on. */
	readonly LeftOut?: readonly LeftOutInstance[];
	/** Set if it reads services by name, without the list of all services. Older programs do not pass this on. */
	readonly NamesServices?: true;
	/** Time of the last change; empty if nothing was written yet. */
	readonly ChangedAt: string;
	/** The data that triggered the last change. */
	readonly Cause: string;
	readonly Error: string;
	/** The last change to the file. It contains values, so it is sent only if the tool's configuration enables it. */
	readonly Diff: string;
}

/** The kinds of problems that a tool can report about itself. */
export const toolProblemCodes = [
	/** Another program is using one of the balancer's ports. */
	"port-in-use",
	/** HAProxy or nginx is not running or not responding. */
	"balancer-down",
	/** HAProxy or nginx rejected the latest configuration and is still using the previous one. */
	"reload-failed",
	/** A background job of the balancer failed and is being restarted. Routing does not depend on it. */
	"side-job-failed",
	/** A route's host has DNS records that the cluster did not create, so the balancer leaves them alone. */
	"dns-record-foreign",
	/** The balancer cannot update the DNS records at the provider. */
	"dns-records-failed",
	/** The balancer is left out of the DNS records, because it does not listen on a public address. */
	"public-address-unknown",
	/** A partial (a piece of proxy configuration that the user supplies) is invalid. */
	"partial-invalid",
	/** HTTP/3 is enabled, but HAProxy was built without QUIC. */
	"http3-unavailable",
	/** The balancer cannot reach the balancer on another machine over the mTLS link. */
	"link-down",
	/** The balancer cannot read services or keys, so its routes may be out of date. */
	"routes-stale",
	/** The registrator cannot reach Docker, so its services may be out of date. */
	"docker-unreachable",
	/** Docker lists a running container, but cannot inspect it. */
	"inspection-failed",
	/** The registry rejected a service that the registrator tried to register. */
	"registration-refused",
	/** Docker keeps restarting a container. */
	"crash-loop",
	/** A container exited with an error, and Docker is not restarting it. */
	"container-crashed",
] as const;

/** Returns whether a problem code reports a crashed container. The registrator itself still works in that case. */
export function isCrashCode(code: string | undefined): code is "crash-loop" | "container-crashed" {
	return code === "crash-loop" || code === "container-crashed";
}

/** A problem that affects a tool as a whole and keeps it from doing its job. */
export interface ToolProblem {
	readonly Code: (typeof toolProblemCodes)[number];
	/** The failure and its cause. It contains no secrets. */
	readonly Text: string;
	/** The next step for the operator. */
	readonly Advice?: string;
	/** For a crash: the name of the container, and the instances that it provides when it is running. */
	readonly Container?: string;
	readonly Instances?: readonly { readonly Service: string; readonly ID: string }[];
	/** For a side job with its own code in the status. Agents take a code that they do not know for a failure. */
	readonly Job?: string;
	/** For a link that is down: the node at its other end. */
	readonly Peer?: string;
}

/** A running container of a Compose project. */
export interface ComposeContainer {
	readonly Name: string;
	readonly Project: string;
	readonly Service: string;
	/** The first 12 digits of its image's ID. */
	readonly Image: string;
	/** The first 4 digits of Compose's hash of its settings. The whole hash would allow guessing their secrets. */
	readonly Settings: string;
	/** When it was created, by its machine's clock, in milliseconds since the Unix epoch. */
	readonly CreatedMs: number;
	/**
	 * Up to five of its services that another project on the machine provides too, with the same tags and Meta.
	 * Older registrators and agents do not pass this field on.
	 */
	readonly SharedNames?: readonly string[];
}

/** The body of `PUT /v1/disco/announce`, with which a tool reports its state. */
export interface Announcement {
	readonly Name: string;
	/** Identifies the process. */
	readonly ID: string;
	readonly Host: string;
	readonly Version: string;
	readonly StartedAt: string;
	readonly Ready: boolean;
	/** A one-line summary of the tool's work, such as "12 containers, 14 services". */
	readonly Summary: string;
	readonly Files: readonly ToolFile[];
	readonly Problems?: readonly ToolProblem[];
	/** The latest service changes that the tool handled. They appear in `/v1/disco/traces`. */
	readonly Changes?: readonly ToolChange[];
	/**
	 * A balancer's routes, failing ones first. If they do not all fit into an announcement, the last ones are left out.
	 */
	readonly Routes?: readonly RouteReport[];
	/** Number of routes that were left out. */
	readonly RoutesLeftOut?: number;
	/** A balancer's report on the domains that were given to services. Absent if it knows of none. */
	readonly Domains?: DomainsReport;
	/** The Compose containers on a registrator's machine. */
	readonly Containers?: readonly ComposeContainer[];
	/** A promise that the tool announces itself without this field before it stops on purpose. */
	readonly SaysGoodbye?: boolean;
	/** Replaces `SaysGoodbye` if the tool stops for a restart. The agent then misses it unless a successor comes. */
	readonly IsRestarting?: boolean;
	/** One line each for the tool's systemd unit and its configuration files. A successor shares one of the lines. */
	readonly Configuration?: string;
	/** The tool exits because of the failure in `Summary`. The agent keeps that as a warning until a successor runs. */
	readonly HasExited?: boolean;
	/**
	 * The time of the announcement by the tool's clock, in milliseconds since the Unix epoch. Required with `Changes`.
	 */
	readonly Clock?: number;
	/** The agent discards the announcement after this many milliseconds. The range is 1,000 to 30,000 (the default). */
	readonly ValidMs?: number;
	/** Makes this announcement an update of the previous one, and is that one's `Clock`. */
	readonly Updates?: number;
	/** The parts of the previous announcement that an update leaves out. */
	readonly Kept?: KeptParts;
}

/** The parts of a tool's state that the receiver keeps from the previous message. Positions count from 0. */
export interface KeptParts {
	/** The run of entries in the previous `Changes` that comes before the new entries. */
	readonly ChangesStart: number;
	readonly ChangesCount: number;
	/** The positions of the files whose `Uses` are unchanged. */
	readonly Uses: readonly number[];
}

/**
 * An announcement as an agent stores it. Its problem codes can be any string, because newer tools and the agent itself
 * use additional ones.
 */
export interface ReceivedAnnouncement extends Omit<Announcement, "Problems"> {
	readonly Problems?: readonly (Omit<ToolProblem, "Code"> & { readonly Code: string })[];
}

/**
 * An element of `/v1/disco/tools`: a tool whose announcement has not expired, or a balancer or registrator that has
 * recently stopped reporting.
 */
export interface Tool
	extends Omit<
		ReceivedAnnouncement,
		"Clock" | "ValidMs" | "Updates" | "Kept" | "SaysGoodbye" | "IsRestarting" | "Configuration" | "HasExited"
	> {
	/** The node whose agent the tool uses. */
	readonly Node: string;
	/** IP address of the tool. */
	readonly Address: string;
}
