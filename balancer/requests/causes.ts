import { isPrivate } from "../routes/private-names.ts";
import type { Route } from "../routes/types.ts";
import type { LogLine } from "./log-line.ts";
import { detectSymptom, hasLeftDuringHold } from "./symptoms.ts";

/**
 * Explains HAProxy's termination states. The first letter indicates who ended the request (an uppercase S or C is an
 * abort by the server or the client, and a lowercase one is a timeout), and the second in which phase. A one-letter key
 * applies to all phases.
 */
const causesByState: Readonly<Record<string, string>> = {
	SC: "the instance refused the connection, or its TLS handshake failed",
	sC: "the connection to the instance timed out",
	SH: "the application closed the connection without a response",
	sH: "the application did not respond in time (ROUTE_TIMEOUT)",
	SD: "the application closed the connection before its response was complete",
	SL: "the application closed the connection before its response was complete",
	sD: "the application stalled during the transfer (ROUTE_TIMEOUT)",
	sQ: "no instance became available in time",
	PH: "the application's response is not valid HTTP, or its headers are too large; check ROUTE_PROTOCOL",
	PD: "the body of the request or the response is not valid HTTP",
	PC: "the balancer has reached its connection limit",
	CR: "the client disconnected before its request was complete",
	cR: "the client did not send its request in time",
	CC: "the client disconnected while the balancer was connecting to the instance",
	CQ: "the client disconnected while it was waiting for an instance",
	CH: "the client disconnected before the application responded",
	cH: "the client stopped sending its request",
	R: "the balancer ran out of memory, sockets or ports",
	I: "HAProxy had an internal error",
	D: "the instance was removed during the request",
	K: "the balancer closed the connection, because the instance was removed or HAProxy was stopped",
};

/**
 * Combinations of termination state and status that have a different meaning if the instance runs on another machine,
 * and is reached over the mTLS link through that machine's balancer.
 */
const linkCausesByState: Readonly<Record<string, string>> = {
	"SC 503": "the balancer on the instance's machine refused the mTLS link",
	"sC 503":
		"the mTLS link to the instance's machine timed out; if that machine is up, check that its port 8303 is open",
	"PH 503": "the balancer on the instance's machine could not connect to the instance",
	"SH 502": "the mTLS link or the application closed the connection without a response",
};

const noInstance = "the route has no instance that is healthy and accepts connections";

/** Explains the values that the template's rules put in `LogLine.rule`. `login` stands for forward auth. */
const causesByRule: Readonly<Record<string, string>> = {
	banned: "the client is banned (disco routes bans)",
	hold: noInstance,
	link: "the application closed the connection without a valid response",
	unanswered: "the application closed the connection without a response",
	password:
		"the password could not be verified: too many logins are waiting, or the balancer is restarting (ROUTE_AUTH)",
	allow: "not in ROUTE_ALLOW",
	login: "refused by the forward auth service (ROUTE_FORWARD_AUTH)",
};

const noRoute = "no route has this address";

/** Matches the name of a server that is reached over the mTLS link. */
const linkServerPattern = /\.link-[0-9a-f]{16}\./;

/**
 * Matches the termination states that are not failures: a normal end (`--`), a response from HAProxy itself (`L`), and
 * a client that leaves during the transfer, as it may with streams and downloads.
 */
const normalTerminationPattern = /^(?:--|L.|[Cc][DL])$/;

/** Returns why a request failed or was refused, or an empty string if it succeeded. */
export function describeCause(line: LogLine, route: Route | undefined): string {
	const { termination, status, backend, rule } = line;
	if (rule !== "") return describeRule(rule, status);

	const endedBeforeRequest = line.scheme === "https" && line.method === "" && status === 0;
	if (endedBeforeRequest)
		return "the TLS handshake failed: no certificate matches the name, or the client rejected the certificate, disconnected or does not speak TLS";

	// The built-in template sends requests that it does not forward to these backends. `closed` is the one for TCP
	// connections, so if an internal name ends up there although its route is available, the caller was not allowed.
	const isCallerRejected = backend === "closed" && line.isInside && route?.isAvailable !== false;
	if (backend === "forbidden" || isCallerRejected) return "not in ROUTE_CALLERS";
	if (backend === "unknown") return noRoute;
	if (backend === "unavailable" || backend === "closed")
		return route === undefined ? noRoute : "the route is not available; run disco routes to see why";

	// `PR` means that HAProxy has denied the request, and `L` that it has sent a response of its own.
	if (termination === "PR" || (termination.startsWith("L") && status >= 400)) return describeRejection(line, route);
	return describeAcceptedRequest(line);
}

/** Explains the rule that a request was logged with. Returns an empty string if forward auth did not refuse it. */
function describeRule(rule: string, status: number): string {
	if (rule === "login" && status < 400) return "";
	if (rule === "login" && status >= 500)
		return "the forward auth service failed or did not respond (ROUTE_FORWARD_AUTH)";
	if (rule.startsWith("grpc-")) return `the application returned the gRPC status ${rule.slice("grpc-".length)}`;
	return causesByRule[rule] ?? `refused by the rule ${rule}`;
}

/** Returns why a request that the balancer accepted has failed, or an empty string if it succeeded. */
function describeAcceptedRequest(line: LogLine): string {
	const { termination, status, server } = line;

	if (hasLeftDuringHold(line)) return "the client gave up while the balancer was waiting for an instance (ROUTE_HOLD)";

	// `hold` is the placeholder server at which requests wait while a route has no instance.
	if (server === "hold" || (server === "" && termination === "SC")) return noInstance;

	if (termination === "CH" && detectSymptom(line) === "abandoned")
		return "the application did not respond, and the client gave up waiting";

	const isBehindLink = linkServerPattern.test(server);
	const linkCause = isBehindLink ? linkCausesByState[`${termination} ${status || 503}`] : undefined;
	if (linkCause !== undefined) return linkCause;

	// Either side may close a WebSocket (status 101) at any time.
	const hasEndedNormally = normalTerminationPattern.test(termination) || status === 101;
	if (hasEndedNormally) return status >= 500 ? "the application itself returned this status" : "";

	return (
		causesByState[termination] ??
		causesByState[termination.charAt(0)] ??
		`HAProxy ended the request with termination state ${termination}`
	);
}

/**
 * Explains why the balancer itself rejected a request. Each route option rejects with a different status, so the status
 * and the route's options identify the cause.
 */
function describeRejection({ status, isOutsider, backend, method, scheme }: LogLine, route: Route | undefined): string {
	if (method === "" && scheme !== "tcp") return "the request is not valid HTTP, or its headers are too large";
	if (backend === "server_names") return "the client did not begin with a TLS handshake";
	if (backend === "acme") return "the path is not an ACME challenge path";
	if (isOutsider && route !== undefined && isPrivate(route))
		return "the name is private, and the client or its X-Forwarded-For is not in a private network";

	const { auth, except, leftToOthers, hiddenPaths, bodyMax, limit, use } = route?.options ?? {};
	const reasons: readonly (readonly [status: number, option: unknown, text: string])[] = [
		[400, true, "the host or the path is malformed or ambiguous"],
		[401, auth, "no valid user and password (ROUTE_AUTH)"],
		[404, except, "the path is in ROUTE_EXCEPT"],
		[404, leftToOthers, "the rule of the Traefik router excludes this path"],
		[404, hiddenPaths, "the path is protected on another host; add this host to the protected route"],
		[411, bodyMax, "a large body needs a Content-Length (ROUTE_BODY_MAX)"],
		[413, bodyMax, "the body is larger than ROUTE_BODY_MAX"],
		[429, limit, "the client exceeded ROUTE_LIMIT"],
		[503, auth ?? use, "a user list or a partial is missing or invalid; run disco routes to see which"],
	];

	const [, , text] = reasons.find(([optionStatus, option]) => optionStatus === status && option !== undefined) ?? [];
	return text ?? "refused by a partial or by your template";
}
