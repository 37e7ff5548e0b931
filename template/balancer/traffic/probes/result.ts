import type { InstanceProbe } from "../../../../lib/api/index.ts";
import { errorCode, errorMessage } from "../../../../lib/errors.ts";
import type { ProbeRequest } from "./request.ts";
import type { ProbeResponse } from "./send.ts";

export interface ProbeResult extends InstanceProbe {
	/**
	 * - `works`: the response has a 2xx or 3xx status.
	 * - `responds`: the application is alive, but the response, such as a 404, does not show whether it works.
	 * - `fails`: the response has a 5xx status, or there is none.
	 */
	readonly State: "works" | "responds" | "fails";
	readonly DurationMs: number;
}

type Outcome = Omit<ProbeResult, "DurationMs">;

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

/** Classifies the response to a probe. */
export function responseOutcome({ displayPath, linkName }: ProbeRequest, response: ProbeResponse): Outcome {
	const linkFailure = linkName === undefined ? undefined : linkFailures[response.status ?? 0];
	if (linkFailure !== undefined) return { State: "fails", Text: `GET ${displayPath} fails: ${linkFailure}` };

	const { isGrpc } = response;
	// The mTLS link uses 425 for its own purpose, so it sends an application's 425 as 925.
	const status = linkName !== undefined && response.status === 925 ? 425 : response.status;
	if (status === undefined) return { State: "responds", Text: `GET ${displayPath} is refused with a stream reset` };

	const described = { Status: status, Text: `GET ${displayPath} returns ${status}` };
	// A 501 is not a failure. It means that the server does not implement GET at all, which is plausible for a webhook
	// receiver.
	if (status >= 500 && status !== 501) return { State: "fails", ...described };
	if (status >= 400) return { State: "responds", ...described };

	// A gRPC server rejects a GET with HTTP status 200, whether or not its calls work.
	if (isGrpc) return { State: "responds", Status: status, Text: `GET ${displayPath} returns a gRPC status` };
	return { State: "works", ...described };
}

export function timeoutOutcome({ displayPath, timeoutMs }: ProbeRequest): Outcome {
	return { State: "fails", Text: `GET ${displayPath} gets no response within ${timeoutMs / 1_000} s` };
}

export function errorOutcome({ displayPath }: ProbeRequest, error: unknown): Outcome {
	return { State: "fails", Text: `GET ${displayPath} fails: ${describeError(error)}` };
}

function describeError(error: unknown): string {
	const code = errorCode(error) ?? "";
	if (/^(?:HPE_|ERR_HTTP2_)/.test(code)) return "the response is not valid HTTP; check ROUTE_PROTOCOL";
	if (/^(?:ERR_SSL_|EPROTO$)/.test(code)) return "the TLS handshake failed; check ROUTE_PROTOCOL";

	return reasonsByErrorCode[code] ?? errorMessage(error);
}
