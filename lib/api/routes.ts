/** A route as one balancer serves it, or a claim of a service that the balancer has refused. */
export interface RouteReport {
	/** As in the label, without `https://`: `shop.example.com/api`, `http://old.example.com`, `tcp://:5432`. Empty if the label has none. */
	readonly Address: string;
	readonly Service: string;
	/** The Compose project of a route with callers, or `-` for none. Several projects can have the same address. */
	readonly Project?: string;
	/** The only path of a route for Traefik's `Path`. Longer paths reach other routes. */
	readonly WholePath?: string;
	/** `degraded`: it answers, but has a problem. `refused`: this service gets no requests for the address. */
	readonly State: "ok" | "degraded" | "down" | "refused";
	/** Number of instances that get requests, and of all instances. */
	readonly Ready: number;
	readonly Total: number;
	/** The first problem is the most important one. */
	readonly Problems: readonly string[];
	/** The kind of the first problem. Absent if there is no problem, and in the reports of balancers up to 0.3.0. */
	readonly Cause?: RouteCause;
	/** The start of the problem. It is absent if the route has none, and balancers up to 0.5.0 never send it. */
	readonly Since?: string;
	/** When requests last succeeded, which a few 4xx responses do not show. Absent if none has since the balancer started, and up to 0.5.0. */
	readonly ServedAt?: string;
	/** The differences from its labels that weaken no protection. Warnings do not change `State`. */
	readonly Warnings?: readonly string[];
	/** The options in words, such as "limit 100/10s". They contain no secrets. */
	readonly Options: readonly string[];
	/** Only routes with HTTPS have this. `Source` and `NotAfter` are empty while the certificate is missing. */
	readonly Certificate?: { readonly Source: "file" | "local" | "acme" | ""; readonly NotAfter: string };
	readonly Traffic: RouteTraffic;
	readonly Instances: readonly RouteInstanceReport[];
}

export const routeCauses = [
	/** A label, a partial or a list of users is wrong or missing. */
	"invalid",
	/** Another service has the address. */
	"taken",
	/** The host is reserved for other services. */
	"reserved",
	/** The route has no instance any more, or all of them are draining. */
	"no-instance",
	"check-failing",
	/** The balancer cannot connect to an instance. */
	"unreachable",
	"certificate",
	/** The service of `ROUTE_FORWARD_AUTH` has no instance. */
	"login-service",
	/** HAProxy does not run, or has not loaded the route's rules. */
	"not-loaded",
	/** The instances fail their probes. */
	"probes-failing",
	/** Most requests fail, and no probe shows it. */
	"requests-failing",
	/** An instance gets no requests for a while, because it did worse than the others. */
	"ejected",
	/** Docker keeps restarting a container of the service. */
	"crash-loop",
	/** A container of the service has crashed, and stays down. */
	"container-crashed",
] as const;

export type RouteCause = (typeof routeCauses)[number];

export interface RouteInstanceReport {
	readonly ID: string;
	readonly Node: string;
	/** `ADDRESS:PORT` */
	readonly Address: string;
	/** `invalid`: its labels or its address are wrong. */
	readonly State: "ready" | "draining" | "critical" | "invalid";
	/** Whether the balancer can connect to it; absent if it has not tried. */
	readonly Reachable?: boolean;
	/** Set while outlier ejection keeps requests from it. Its state is then `draining`. */
	readonly Ejected?: true;
	/** How a balancer of disco-edge in a cluster reaches a container: on its machine, across the link, at a published port, or not at all. */
	readonly Way?: "local" | "linked" | "published" | "down";
	/** Replaces `Way` in a merged route, with an element for each balancer. */
	readonly Ways?: readonly { readonly Host: string; readonly Way: NonNullable<RouteInstanceReport["Way"]> }[];
	readonly Problem: string;
	readonly Traffic: RouteTraffic;
}

/** From HAProxy's counters. Errors are 5xx responses, resets and time-outs, or failed connections of a TCP route. */
export interface RouteTraffic {
	/** Since the balancer started. */
	readonly Requests: number;
	readonly Errors: number;
	/** During the last few seconds. */
	readonly RequestsPerSecond: number;
	readonly ErrorsPerSecond: number;
	/** Responses with a 4xx status since the balancer started, and requests in progress. Each is absent if it is 0. */
	readonly ClientErrors?: number;
	readonly Open?: number;
	/** The mean time until the response headers, during the last few seconds that had a response. */
	readonly MeanMs?: number;
}

/**
 * A route as all balancers together serve it. It has the sum of their traffic, and the worst of their states, but it is
 * only degraded while a balancer serves its visitors.
 */
export interface MergedRoute extends RouteReport {
	/** Set if the balancers that found its problem have restarted or are silent, and no success has ended it. */
	readonly IsUnconfirmed?: true;
	/** The balancers that report it. */
	readonly Balancers: readonly {
		readonly Host: string;
		readonly State: RouteReport["State"];
		readonly Traffic: RouteTraffic;
	}[];
}
