/** A route as one balancer serves it, or a service's claim to an address that the balancer has rejected. */
export interface RouteReport {
	/**
	 * The address as written in the route's label, without `https://`: `shop.example.com/api`, `http://old.example.com`,
	 * `tcp://:5432`. Empty if the label contains no address.
	 */
	readonly Address: string;
	readonly Service: string;
	/**
	 * Set only for a route that restricts its callers: the route's Compose project, or `-` if it has none. Such routes
	 * are scoped to their project, so several projects can use the same address.
	 */
	readonly Project?: string;
	/** The balancer's `-http-port` or `-https-port` for this address, unless it is the scheme's default. */
	readonly Port?: number;
	/** The exact path that the route matches, as set by Traefik's `Path`. Longer paths go to other routes. */
	readonly WholePath?: string;
	/**
	 * - `ok`: the route has no problem.
	 * - `degraded`: the route responds, but has a problem.
	 * - `down`: the route cannot serve requests.
	 * - `refused`: the balancer rejected the service's claim, so this service receives no requests for the address.
	 */
	readonly State: "ok" | "degraded" | "down" | "refused";
	/** How many instances receive requests, and how many there are in total. */
	readonly Ready: number;
	readonly Total: number;
	/** Descriptions of the route's problems, with the most important one first. */
	readonly Problems: readonly string[];
	/** The kind of the first problem. Absent if there is no problem. */
	readonly Cause?: RouteCause;
	/** Set if the first problem is that visitors give up waiting. */
	readonly IsHanging?: true;
	/**
	 * Hashes of the clients whose requests keep failing, if they are too few for this balancer to report a problem.
	 */
	readonly FailingClients?: readonly string[];
	/** When the problem began. Absent if the route has no problem. */
	readonly Since?: string;
	/**
	 * When requests last succeeded; a few 4xx responses do not count as success. Absent if no request has succeeded since
	 * the balancer started.
	 */
	readonly ServedAt?: string;
	/**
	 * Describes the ways in which the route differs from what its labels request. None of them weakens the route's
	 * protection, so they do not affect `State`.
	 */
	readonly Warnings?: readonly string[];
	/** Readable descriptions of the options, such as "limit 100/10s". They contain no secrets. */
	readonly Options: readonly string[];
	/**
	 * Present only for HTTPS routes, except those that leave TLS to a trusted proxy. `Source` and `NotAfter` are empty
	 * while the certificate is missing.
	 */
	readonly Certificate?: { readonly Source: "file" | "local" | "acme" | ""; readonly NotAfter: string };
	readonly Traffic: RouteTraffic;
	readonly Instances: readonly RouteInstanceReport[];
}

/** The possible causes of a route's problem. */
export const routeCauses = [
	/** A label, a partial or a user list is invalid or missing. */
	"invalid",
	/** Another service already uses the address. */
	"taken",
	/** The host is reserved for other services. */
	"reserved",
	/** The route has no instances left, or all of them are draining. */
	"no-instance",
	/** `disco deploy` is starting or removing the route, or holds its requests while it replaces the last instance. */
	"updating",
	/** An instance's health check is failing. */
	"check-failing",
	/** The balancer cannot connect to an instance. */
	"unreachable",
	/** The route's certificate is missing or has a problem. */
	"certificate",
	/** The forward auth service (`ROUTE_FORWARD_AUTH`) has no instances. */
	"login-service",
	/** HAProxy is not running, or has not loaded the route's rules. */
	"not-loaded",
	/** The instances fail their probes. */
	"probes-failing",
	/** Most requests fail, although no probe detects a failure. */
	"requests-failing",
	/** An instance temporarily receives no requests, because it performed worse than the others. */
	"ejected",
	/** Docker keeps restarting a container of the service. */
	"crash-loop",
	/** A container of the service has crashed, and stays down. */
	"container-crashed",
] as const;

export type RouteCause = (typeof routeCauses)[number];

/** Returns whether the instances accept connections, but requests or probes fail. */
export function isFailingTraffic(cause: RouteCause | undefined): boolean {
	return cause === "requests-failing" || cause === "probes-failing";
}

/** An instance of a route, as a balancer reports it. */
export interface RouteInstanceReport {
	readonly ID: string;
	readonly Node: string;
	/** `ADDRESS:PORT` */
	readonly Address: string;
	/**
	 * - `ready`: the instance receives requests.
	 * - `draining`: it receives no new requests.
	 * - `critical`: its health check is failing.
	 * - `invalid`: its labels or its address are invalid.
	 */
	readonly State: "ready" | "draining" | "critical" | "invalid";
	/** Whether the balancer can connect to it; absent if it has not tried. */
	readonly Reachable?: boolean;
	/** Set while outlier ejection keeps the instance out of rotation. Its state is then `draining`. */
	readonly Ejected?: true;
	/**
	 * How a disco-edge balancer in a cluster reaches a container: on the same machine (`local`), over the mTLS link
	 * (`linked`), through a published port (`published`), or not at all (`down`).
	 */
	readonly Way?: "local" | "linked" | "published" | "down";
	/** Replaces `Way` in a merged route, with an element for each balancer. */
	readonly Ways?: readonly { readonly Host: string; readonly Way: NonNullable<RouteInstanceReport["Way"]> }[];
	readonly Problem: string;
	readonly Traffic: RouteTraffic;
}

/**
 * Traffic figures from HAProxy's counters. Errors are 5xx responses, resets, timeouts and visitors who gave up waiting,
 * or failed connections for a TCP route.
 */
export interface RouteTraffic {
	/** Totals since the balancer started. */
	readonly Requests: number;
	readonly Errors: number;
	/** Rates over the last few seconds. While there are errors, a request counts when its outcome is known. */
	readonly RequestsPerSecond: number;
	readonly ErrorsPerSecond: number;
	/** Responses with a 4xx status since the balancer started, and requests in progress. Each is absent if it is 0. */
	readonly ClientErrors?: number;
	readonly Open?: number;
	/** The mean time until the response headers arrived, over the last few seconds in which there was a response. */
	readonly MeanMs?: number;
}

/**
 * A route with the reports of all balancers combined. Its traffic is the sum over the balancers, and its state is the
 * worst one that any of them reports. However, the state is no worse than `degraded` as long as at least one balancer
 * is serving the route's visitors.
 */
export interface MergedRoute extends RouteReport {
	/**
	 * Set if the problem is only remembered: the balancers that detected it have restarted or stopped reporting, and no
	 * request has succeeded since then to show that it is over.
	 */
	readonly IsUnconfirmed?: true;
	/** The balancers that report this route. */
	readonly Balancers: readonly {
		readonly Host: string;
		readonly State: RouteReport["State"];
		readonly Traffic: RouteTraffic;
	}[];
}
