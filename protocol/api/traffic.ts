/** The request counts of one instance over a period. TCP routes count connections, and have no responses. */
export interface TrafficCounts {
	/** Requests that were sent to the instance. */
	readonly Requests: number;
	/** Responses whose headers have arrived, with any status. This includes open WebSockets and event streams. */
	readonly Responses: number;
	/** Responses with a 4xx status, which are not failures. */
	readonly ClientErrors: number;
	/** Responses with a 5xx status or a gRPC failure, and truncated responses to a GET. */
	readonly ServerErrors: number;
	/** Resets, timeouts, invalid responses, and failed connections that were not retried. */
	readonly Broken: number;
	/** The estimated total time spent waiting for response headers, summed over all `Responses`. */
	readonly ResponseMs: number;
	/** The longest wait for response headers that the HAProxy process has seen, even if it was before the period. */
	readonly SlowestMs: number;
	/** Requests that are in progress at the end of the period, including streams. */
	readonly Open: number;
	/** The open requests that have no response headers yet. */
	readonly Waiting: number;
}

/** Maximum number of routes and services in a query. */
export const trafficSubjectsMax = 100;
export const probeTokenLengthMax = 64;

/** A query for the traffic that the balancers have measured. */
export interface TrafficQuestion {
	/** Selects the routes with these addresses, and those of these services. */
	readonly Routes: readonly string[];
	readonly Services: readonly string[];
	/**
	 * - `counts` returns HAProxy's current counters.
	 * - `summary` returns each route's totals for the last hour, minute by minute.
	 * - `history` also returns a series for each instance, and the events to mark in charts.
	 */
	readonly View: "counts" | "summary" | "history";
	/**
	 * Makes the balancers send test requests to the instances; allowed only with the `counts` view. The value is a token
	 * chosen by the caller, and each balancer probes each instance once per token. The query does not wait for the
	 * probes, so poll with the same token until no probe is pending.
	 */
	readonly Probe?: string;
	/** Adds `UploadedBytes` to the `counts` view. This is slow, because HAProxy has to list all its streams. */
	readonly Uploads?: boolean;
}

/** The result of a test request from the balancer to an instance. */
export interface InstanceProbe {
	/**
	 * - `pending`: there is no result yet. The probe of a critical instance stays pending.
	 * - `works`, `fails`: the result shows that the instance works, or that it does not.
	 * - `responds`: the instance responded, but the response (a 404, for example) does not show whether it works.
	 */
	readonly State: "pending" | "works" | "responds" | "fails";
	/** The status of the last response. */
	readonly Status?: number;
	/** The path of the last request, if the probe followed a redirect. */
	readonly RedirectedTo?: string;
	/** Set if the redirects did not end. The state is then `responds`, because some logins need a cookie. */
	readonly IsLoop?: true;
	/** A description, such as `GET / returns 500`. */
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
	/**
	 * Set if the instance is healthy but deliberately receives no requests from this balancer, for example because its
	 * weight is 0.
	 */
	readonly StandsBy?: boolean;
	/**
	 * Whether the balancer can connect to the instance. Absent if it has not tried, for example for an instance behind
	 * the mTLS link.
	 */
	readonly Reachable?: boolean;
	/** Totals since the balancer first saw the instance. `Open` includes the requests in previous HAProxy processes. */
	readonly Counts: TrafficCounts;
	/**
	 * How many clients have left without a response, by the seconds that they waited: 0, 1 and so on, up to 60 or more.
	 * Aborted uploads count as 0. Absent if there are none.
	 */
	readonly Departures?: readonly number[];
	/**
	 * The bytes received so far of the requests that have no response headers yet, in all HAProxy processes. Present only
	 * on request.
	 */
	readonly UploadedBytes?: number;
	/**
	 * Absent if the query has no probe token. Also absent if this balancer does not probe the instance: for TCP routes,
	 * redirects, `ROUTE_PROBE=false`, and instances behind the mTLS link.
	 */
	readonly Probe?: InstanceProbe;
	/**
	 * The instance's role in a deployment, as far as this balancer knows.
	 *
	 * - `none`: the instance is not part of a deployment.
	 * - `serves`: it belongs to the version that should receive the requests.
	 * - `waits`: it belongs to the other version, and is on standby.
	 * - `held`: `disco deploy` is holding its requests back.
	 */
	readonly Role?: "none" | "serves" | "waits" | "held";
}

/** Time series, each with one value per step. */
export interface TrafficSeries {
	readonly Requests: readonly number[];
	readonly ClientErrors: readonly number[];
	readonly Errors: readonly number[];
	/**
	 * Requests whose visitors gave up waiting. They are failures too, but not part of `Errors`. Absent if there are none.
	 */
	readonly GaveUp?: readonly number[];
	/** The mean response time; 0 without a response. */
	readonly MeanMs: readonly number[];
	/** The highest number of open requests. */
	readonly Open: readonly number[];
}

/**
 * An event that is marked in a route's charts. A balancer records a `deployment` whenever the route gets a new
 * instance, an `ejection` when it takes an outlier out of rotation, and a `readmission` when it puts the outlier back.
 */
export interface TrafficMark {
	readonly TimeMs: number;
	readonly Kind: "deployment" | "ejection" | "readmission";
	/** `NAME@NODE` */
	readonly Instance: string;
	readonly Text: string;
}

/** A route's traffic over time, divided into steps of equal length. */
export interface TrafficHistory {
	/** The start of the first step, which is a multiple of `StepMs`. */
	readonly StartMs: number;
	/** The time at which the counters were last read. The last step ends here, so it may be shorter than the others. */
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
	/** Present only in the `counts` view. */
	readonly Instances?: readonly InstanceTraffic[];
	/** Present only in the `counts` view. Includes the balancer's own responses, such as 503. */
	readonly Counts?: TrafficCounts;
	/** Set in the `counts` view while the route is waiting for HAProxy to reload. */
	readonly IsLoading?: boolean;
	/**
	 * In the `counts` view, whether the route's requests are waiting for `disco deploy`.
	 */
	readonly IsHeld?: boolean;
	/** Present only in the other views, and only if the route has had traffic. */
	readonly History?: TrafficHistory;
}

/** The response of `GET /v1/disco/traffic`. */
export interface TrafficReport {
	readonly Balancers: readonly { readonly Node: string; readonly Routes: readonly RouteTrafficDetail[] }[];
	/** The nodes whose balancers did not respond or have no counters. Their traffic is unknown. */
	readonly Silent: readonly string[];
}
