import type { RouteReport } from "./routes.ts";
import type { ToolChange } from "./trace.ts";

/** A part of the registry that a program reads: a service, a node, a key, or all keys that begin with a text. An empty name means all of them. */
export interface Use {
	readonly Kind: "service" | "node" | "key" | "prefix";
	readonly Name: string;
}

/** A program that depends on a service, node or key: an element of `/v1/disco/consumers`. */
export interface Consumer {
	/** `watch` waits for changes over HTTP, `dns` looks the name up. */
	readonly Kind: "watch" | "dns";
	/** The name of one of disco's tools, otherwise the `User-Agent`. Empty if unknown, and for DNS. */
	readonly Client: string;
	/** Identifies the process of one of disco's tools; otherwise empty. */
	readonly ClientID: string;
	/** The host that the tool reported, otherwise the name of the node or the IP address from which the request came. */
	readonly Host: string;
	/** IP address of the client. */
	readonly Address: string;
	/** The node whose agent the client asks. */
	readonly Node: string;
	/** The service whose instances have the client's address. Empty if there is none or more than one. */
	readonly Service: string;
	/** Path of the request, or the name that was looked up. */
	readonly Request: string;
	/** Time of the first request. */
	readonly Since: string;
	/** Time of the latest request. */
	readonly LastSeen: string;
	/** The files that the tool makes from it. */
	readonly Files: readonly Pick<ToolFile, "Name" | "Destination" | "State" | "ChangedAt">[];
}

/** A file or a program that one of disco's tools keeps up to date. */
export interface ToolFile {
	/** Name of the template or the source. */
	readonly Name: string;
	/** Path of the written file; empty if there is none. */
	readonly Destination: string;
	readonly State: "rendered" | "waiting" | "failed" | "stale";
	/** Missing data, with the reason. */
	readonly WaitsFor: readonly string[];
	readonly Uses: readonly Use[];
	/** Time of the last change; empty if nothing was written yet. */
	readonly ChangedAt: string;
	/** The data whose change caused the last one. */
	readonly Cause: string;
	readonly Error: string;
	/** The last change of the file. Sent only if the tool's configuration says so, because it contains values. */
	readonly Diff: string;
}

export const toolProblemCodes = [
	/** Another program has one of the balancer's ports. */
	"port-in-use",
	/** HAProxy or nginx does not run, or does not answer. */
	"balancer-down",
	/** HAProxy or nginx has refused the newest configuration, and continues with the former one. */
	"reload-failed",
	/** A job of the balancer that routing does not depend on has failed, and is restarted. */
	"side-job-failed",
	"dns-record-foreign",
	"dns-records-failed",
	"public-address-unknown",
	"partial-invalid",
	"http3-unavailable",
	/** The balancer cannot reach that of another machine. */
	"link-down",
	/** The balancer cannot read services or keys, so its routes may be out of date. */
	"routes-stale",
	/** The registrator cannot reach Docker, so its services may be out of date. */
	"docker-unreachable",
	/** The registry refuses a service of the registrator. */
	"registration-refused",
	/** Docker keeps restarting a container. */
	"crash-loop",
	/** A container has ended with an error, and Docker does not restart it. */
	"container-crashed",
] as const;

/** Returns whether a problem is about a container of the registrator, which itself still works. */
export function isCrashCode(code: string | undefined): code is "crash-loop" | "container-crashed" {
	return code === "crash-loop" || code === "container-crashed";
}

/** Something that keeps a tool as a whole from doing its job. */
export interface ToolProblem {
	readonly Code: (typeof toolProblemCodes)[number];
	/** The failure and its cause. It contains no secrets. */
	readonly Text: string;
	/** The next step for the operator. */
	readonly Advice?: string;
	/** For a crash: the name of the container, and the instances that it has when it runs. */
	readonly Container?: string;
	readonly Instances?: readonly { readonly Service: string; readonly ID: string }[];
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
	/** One line about its work, such as "12 containers, 14 services". */
	readonly Summary: string;
	readonly Files: readonly ToolFile[];
	/** Tools up to 0.3.0 send none, even if they are not ready. */
	readonly Problems?: readonly ToolProblem[];
	/** The last changes of services that the tool handled. They are shown in `/v1/disco/traces`. */
	readonly Changes?: readonly ToolChange[];
	/** The routes of a balancer, failing ones first. If they exceed the size of an announcement, the last ones are left out. */
	readonly Routes?: readonly RouteReport[];
	/** Number of routes that were left out. */
	readonly RoutesLeftOut?: number;
	/** The time of the announcement by the tool's clock, in milliseconds since the Unix epoch. Required with `Changes`. */
	readonly Clock?: number;
	/** The agent forgets the announcement after this many milliseconds: at least 1,000, and at most 30,000, which is the default. */
	readonly ValidMs?: number;
}

/** An announcement as an agent keeps it. Newer tools, and the agent itself, use further codes. */
export interface ReceivedAnnouncement extends Omit<Announcement, "Problems"> {
	readonly Problems?: readonly (Omit<ToolProblem, "Code"> & { readonly Code: string })[];
}

/** An element of `/v1/disco/tools`: a tool whose announcement is valid, or a balancer or registrator that has recently stopped reporting. */
export interface Tool extends Omit<ReceivedAnnouncement, "Clock" | "ValidMs"> {
	/** The node whose agent the tool uses. */
	readonly Node: string;
	/** IP address of the tool. */
	readonly Address: string;
}
