import type { RouteTrafficDetail, TrafficQuestion } from "./traffic.ts";

/** A request, or a connection of a TCP route, as a balancer has logged it. */
export interface LoggedRequest {
	/** The time at which the request ended. */
	readonly Time: string;
	/** The node of the balancer that received it. */
	readonly Node: string;
	readonly Client: string;
	/** Empty for a TCP connection. */
	readonly Method: string;
	readonly Host: string;
	/** The path without the query string. */
	readonly Path: string;
	/** The HTTP status code, or 0 if none was sent to the client. */
	readonly Status: number;
	readonly DurationMs: number;
	/** The address of the route, and its service. Both are empty if no route matched. */
	readonly Route: string;
	readonly Service: string;
	/** `NAME@NODE`; empty if no instance was chosen. */
	readonly Instance: string;
	/** HAProxy's termination state, such as `SH`. */
	readonly Termination: string;
	/** Why the request failed or was rejected; empty for a successful request. */
	readonly Cause: string;
}

/** A query for the requests that the balancers have logged. */
export interface RequestLogQuestion {
	/** Selects requests by host (or wildcard) and path prefix. If empty, it selects all requests. */
	readonly Address: string;
	/** Selects the requests of the route with exactly this address. If empty, it selects all requests. */
	readonly Route: string;
	/** The `Cursor` of an earlier response. Only requests logged since then are returned. */
	readonly After: string;
	/** Makes the balancers log successful requests too, for a few seconds. Those are returned only if `After` is set. */
	readonly Follow: boolean;
	/** Maximum number of requests from each balancer. */
	readonly Limit: number;
}

/** Describes what one balancer supports with regard to request logs and client bans. */
export interface LoggingBalancer {
	readonly Node: string;
	/**
	 * Whether the balancer can log requests, and whether it can ban clients. Both are false for nginx, and for a custom
	 * template that lacks the necessary lines.
	 */
	readonly Logs: boolean;
	readonly Bans: boolean;
	readonly TrustedProxies: readonly string[];
}

/** The response of `GET /v1/disco/requests`. */
export interface RequestLog {
	/** The oldest request comes first. */
	readonly Requests: readonly LoggedRequest[];
	/** Marks the end of this response. Pass it as `After` to get only newer requests. */
	readonly Cursor: string;
	/** Whether some of the requests logged since `After` may be missing, because there were too many. */
	readonly HasGap: boolean;
	readonly Balancers: readonly LoggingBalancer[];
	/** The nodes whose balancers did not respond. */
	readonly Silent: readonly string[];
}

/** One balancer's part of a `RequestLog`. */
export interface BalancerLog extends Omit<LoggingBalancer, "Node"> {
	readonly Requests: readonly Omit<LoggedRequest, "Node">[];
	/** The sequence number of the balancer's newest request. */
	readonly Last: number;
	readonly HasGap: boolean;
	/** The result of a traffic query; absent if the traffic is unknown. */
	readonly Traffic?: readonly RouteTrafficDetail[];
}

/** A query as the leader forwards it to a balancer. */
export interface BalancerQuestion extends Omit<RequestLogQuestion, "After"> {
	readonly ID: number;
	/**
	 * Only requests with a higher sequence number are returned. Pass the `Last` of an earlier response, or -1 if there
	 * was none.
	 */
	readonly After: number;
	/** Turns this into a traffic query. */
	readonly Traffic?: TrafficQuestion;
}

/**
 * The body of `PUT /v1/disco/requests`. Balancers long-poll this endpoint: each request delivers the result of the
 * previous query, if any, and waits for the next query.
 */
export interface BalancerTurn {
	/** Identifies the balancer's process, with up to 32 letters and digits. */
	readonly Balancer: string;
	/** The `ID` of the query that `Log` responds to. */
	readonly Question?: number;
	readonly Log?: BalancerLog;
}

/**
 * The maximum number of failed requests that a balancer keeps. It also limits the number of requests in one response.
 */
export const loggedRequestsMax = 1_000;
