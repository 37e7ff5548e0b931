import { errorCode, errorMessage } from "../../../lib/errors.ts";
import type { InstanceProbe } from "../../../protocol/api/index.ts";
import type { ProbeRequest } from "./request.ts";
import type { ProbeResponse } from "./send.ts";

export interface ProbeResult extends InstanceProbe {
	/**
	 * - `works`: the last response has a 2xx or 3xx status.
	 * - `responds`: the application is alive, but the response, such as a 404 or a redirect loop, does not show whether
	 *   it works.
	 * - `fails`: the response has a 5xx status, or there is none.
	 */
	readonly State: "works" | "responds" | "fails";
	readonly DurationMs: number;
}

export type Outcome = Omit<ProbeResult, "DurationMs">;

/** Limits the part of a message that the application chooses. */
const pathLengthMax = 100;

const reasonsByErrorCode: Readonly<Record<string, string>> = {
	ECONNREFUSED: "connection refused",
	ECONNRESET: "the connection was closed without a response",
	EPIPE: "the connection was closed without a response",
	EHOSTUNREACH: "host unreachable",
	ENETUNREACH: "network unreachable",
};

/** The balancer at the other end of the mTLS link reports these failures as status codes (link.ctmpl). */
const linkFailures: Readonly<Record<number, string>> = {
	425: "the balancer on the instance's machine cannot connect to the instance",
	902: "the connection was closed without a response",
};

/** Classifies the last response to a probe. */
export function responseOutcome(request: ProbeRequest, response: ProbeResponse): Outcome {
	const { linkName } = request;
	const linkFailure = linkName === undefined ? undefined : linkFailures[response.status ?? 0];
	if (linkFailure !== undefined) return { State: "fails", ...describe(request, `fails: ${linkFailure}`) };

	const { isGrpc } = response;
	// The mTLS link uses 425 for its own purpose, so it sends an application's 425 as 925.
	const status = linkName !== undefined && response.status === 925 ? 425 : response.status;
	if (status === undefined) return { State: "responds", ...describe(request, "is refused with a stream reset") };

	const described = { Status: status, ...describe(request, `returns ${status}`) };
	// A 501 is not a failure. It means that the server does not implement GET at all, which is plausible for a webhook
	// receiver.
	if (status >= 500 && status !== 501) return { State: "fails", ...described };
	if (status >= 400) return { State: "responds", ...described };

	// A gRPC server rejects a GET with HTTP status 200, whether or not its calls work.
	if (isGrpc) return { State: "responds", Status: status, ...describe(request, "returns a gRPC status") };
	return { State: "works", ...described };
}

/**
 * A loop does not show whether the instance works, because some logins redirect until the client sends a cookie. It is
 * worse than `works`, so it counts in a comparison with an earlier probe that got a page.
 */
export function loopOutcome(first: ProbeRequest, status: number): Outcome {
	return { State: "responds", Status: status, IsLoop: true, ...describe(first, "redirects in a loop") };
}

export function timeoutOutcome(request: ProbeRequest): Outcome {
	return { State: "fails", ...describe(request, `gets no response within ${request.timeoutMs / 1_000} s`) };
}

export function errorOutcome(request: ProbeRequest, error: unknown): Outcome {
	return { State: "fails", ...describe(request, `fails: ${describeError(error)}`) };
}

/** Says what happened to a request, and how the probe got there. */
function describe(
	{ displayPath, redirectedFrom }: ProbeRequest,
	event: string,
): Pick<Outcome, "Text" | "RedirectedTo"> {
	if (redirectedFrom === undefined) return { Text: `GET ${displayPath} ${event}` };

	const RedirectedTo = withoutParameters(displayPath).slice(0, pathLengthMax);
	return { Text: `GET ${redirectedFrom} redirects to ${RedirectedTo}, which ${event}`, RedirectedTo };
}

/** Removes a path's `;` parameters, in which Java applications put the session ID. */
export const withoutParameters = (path: string) => path.replaceAll(/;[^/]*/g, "");

function describeError(error: unknown): string {
	const code = errorCode(error) ?? "";
	if (/^(?:HPE_|ERR_HTTP2_)/.test(code)) return "the response is not valid HTTP; check ROUTE_PROTOCOL";
	if (/^(?:ERR_SSL_|EPROTO$)/.test(code)) return "the TLS handshake failed; check ROUTE_PROTOCOL";

	return reasonsByErrorCode[code] ?? errorMessage(error);
}
