/** The requests of one instance during some period. TCP routes count connections, and have no responses. */
export interface TrafficCounts {
	/** Requests that were sent to the instance. */
	readonly Requests: number;
	/** Responses whose headers have arrived, with any status. An open WebSocket or event stream is among them. */
	readonly Responses: number;
	/** Responses with a 4xx status, which are not failures. */
	readonly ClientErrors: number;
	/** Responses with a 5xx status or a gRPC failure, and truncated responses to a GET. */
	readonly ServerErrors: number;
	/** Resets, time-outs, invalid responses, and failed connections that were not retried. */
	readonly Broken: number;
	/** The estimated sum of the times until the headers of `Responses` arrived. */
	readonly ResponseMs: number;
	/** The longest such time that HAProxy's process has seen, also before the period. */
	readonly SlowestMs: number;
	/** Requests that are in progress at the end of the period, including streams. */
	readonly Open: number;
	/** The open requests that have no response headers yet. */
	readonly Waiting: number;
}

/** Maximum number of routes and services in a question. */
export const trafficSubjectsMax = 100;
export const probeTokenLengthMax = 64;

export interface TrafficQuestion {
	/** Selects the routes with these addresses, and those of these services. */
	readonly Routes: readonly string[];
	readonly Services: readonly string[];
	/** `counts` reads HAProxy's counters now. `summary` returns the last hour by minute, and `history` adds the instances and marks. */
	readonly View: "counts" | "summary" | "history";
	/**
	 * A token of the caller, only with `counts`. Each balancer probes each instance once for it. The question does not wait,
	 * so repeat it with the same token until no probe is pending.
	 */
	readonly Probe?: string;
}

/** A request of the balancer's own to an instance. `responds` is a response that says nothing about the rest, such as 404. */
export interface InstanceProbe {
	/** The probe of a critical instance stays pending. */
	readonly State: "pending" | "works" | "responds" | "fails";
	readonly Status?: number;
	/** Such as `GET / returns 500`. */
	readonly Text: string;
	readonly DurationMs?: number;
}

/** An instance of a route at one balancer. */
export interface InstanceTraffic {
	readonly ID: string;
	readonly Node: string;
	/** Whether the running HAProxy would send it a new request. */
	readonly InRotation: boolean;
	readonly Ejected: boolean;
	/** Set if it is healthy, but is meant to get no requests from this balancer, as with the weight 0. */
	readonly StandsBy?: boolean;
	/** Whether the balancer can connect to it; absent if it has not tried, as across the link. */
	readonly Reachable?: boolean;
	/** Since the balancer has known the instance. `Open` includes the previous HAProxy processes. */
	readonly Counts: TrafficCounts;
	/** Absent without a token, and if this balancer does not probe it: TCP, redirects, `ROUTE_PROBE=false`, across the link. */
	readonly Probe?: InstanceProbe;
	/** Its part in a deployment, as far as this balancer knows. Balancers of 0.5.0 have no standby, and leave it out. */
	readonly Role?: "none" | "serves" | "waits" | "held";
}

/** Columns with one value for each step. */
export interface TrafficSeries {
	readonly Requests: readonly number[];
	readonly ClientErrors: readonly number[];
	readonly Errors: readonly number[];
	/** The mean response time; 0 without a response. */
	readonly MeanMs: readonly number[];
	/** The highest number of open requests. */
	readonly Open: readonly number[];
}

/** An event in the charts of a route. A balancer records a `deployment` whenever the route gets a new instance. */
export interface TrafficMark {
	readonly TimeMs: number;
	readonly Kind: "deployment" | "ejection" | "readmission";
	/** `NAME@NODE` */
	readonly Instance: string;
	readonly Text: string;
}

export interface TrafficHistory {
	/** The start of the first step, which is a multiple of `StepMs`. */
	readonly StartMs: number;
	/** The time of the last reading, at which the last step is cut off. */
	readonly EndMs: number;
	readonly StepMs: number;
	readonly Total: TrafficSeries;
	readonly Instances: readonly { readonly Name: string; readonly Series: TrafficSeries }[];
	readonly Marks: readonly TrafficMark[];
}

/** A route at one balancer. */
export interface RouteTrafficDetail {
	readonly Address: string;
	readonly Project?: string;
	readonly Service: string;
	/** Only in the view `counts`. */
	readonly Instances?: readonly InstanceTraffic[];
	/** Only in the view `counts`. They include the balancer's own responses, such as 503. */
	readonly Counts?: TrafficCounts;
	/** Set in the view `counts` while the route waits for a reload of HAProxy. */
	readonly IsLoading?: boolean;
	/** Only in the other views, and only if the route has had traffic. */
	readonly History?: TrafficHistory;
}

/** The response of `GET /v1/disco/traffic`. */
export interface TrafficReport {
	readonly Balancers: readonly { readonly Node: string; readonly Routes: readonly RouteTrafficDetail[] }[];
	/** The nodes whose balancers did not respond or have no counters. Their traffic is unknown. */
	readonly Silent: readonly string[];
}
