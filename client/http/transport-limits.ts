import { DiscoError } from "../../lib/errors.ts";
import type { AgentAddress } from "../address.ts";

export const connectTimeoutMsDefault = 10_000;
export const idleConnectionMsDefault = 30_000;
/** How often one request may be sent on a keep-alive connection that turns out to be closed. */
export const staleAttemptsMax = 10;

export function abortedError(): DiscoError {
	return new DiscoError("REQUEST_ABORTED", "the request was cancelled");
}

export function requestTimeoutError(
	address: AgentAddress,
	request: { readonly method: string; readonly target: string },
	timeoutMs: number,
): DiscoError {
	const path = request.target.split("?")[0];
	return new DiscoError(
		"REQUEST_TIMEOUT",
		`the agent at ${address.text} did not respond to ${request.method} ${path} within ${timeoutMs} ms`,
		{ retryable: true },
	);
}

export function connectTimeoutError(address: AgentAddress, connectTimeoutMs: number): DiscoError {
	return new DiscoError(
		"AGENT_UNREACHABLE",
		`cannot reach the agent at ${address.text}: connection timed out after ${connectTimeoutMs} ms`,
		{ retryable: true },
	);
}

export function tooLargeError(path: string, bytesMax: number): DiscoError {
	return new DiscoError(
		"ANSWER_TOO_LARGE",
		`the response to ${path} is larger than ${bytesMax} bytes; request less data`,
	);
}
