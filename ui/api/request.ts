import { signal as createSignal } from "@preact/signals";
import { uncheckedTokenText } from "../../protocol/api/matched-texts.ts";
import { currentPage } from "../router.ts";
import { root, settings } from "../settings.ts";
import { isDotSegment } from "./key-names.ts";
import { hasLoginEnded, token } from "./token.ts";

/** A response with an error status. The message is the response body. */
export class StatusError extends Error {
	readonly status: number;
	/** The index for blocking queries. Even a 404 response may have one. */
	readonly index: number;

	constructor(status: number, text: string, index: number) {
		super(text);
		this.status = status;
		this.index = index;
	}
}

/** Returns whether the agent has refused a request. A server without a leader may only be unable to check the token. */
export function isDenial(error: unknown): error is StatusError {
	return error instanceof StatusError && error.status === 403 && !error.message.includes(uncheckedTokenText);
}

/** Returns whether an error is Consul's response to an unknown token, which it also sends for an unknown policy. */
export function isUnknownToken(error: unknown): boolean {
	return isDenial(error) && error.message.includes("ACL not found");
}

/** Counts the responses that may mean that the token no longer exists. */
export const unknownTokenCount = createSignal(0);

/** Returns the message to show to the user for a failed request. */
export function describeError(error: unknown): string {
	if (error instanceof StatusError) return error.message;
	// Browsers report a failed connection as a `TypeError` and a timeout as a `DOMException`, both with unhelpful
	// messages.
	if (error instanceof TypeError || error instanceof DOMException) return "The agent did not respond.";
	return error instanceof Error ? error.message : String(error);
}

/** Returns whether a request has failed without the agent's response, so that it is unknown whether it took effect. */
export function isUnanswered(error: unknown): boolean {
	// A reverse proxy returns 502 or 504 in place of the agent.
	if (error instanceof StatusError) return error.status === 502 || error.status === 504;
	return error instanceof TypeError || error instanceof DOMException;
}

/** Returns the message to show to the user for a failed action. */
export function describeFailedAction(error: unknown): string {
	return isUnanswered(error)
		? "The agent did not respond, so it is unknown whether the action took effect."
		: describeError(error);
}

export interface JsonResponse<T> {
	readonly value: T;
	/** The index for blocking queries and streams; 0 if the endpoint has none. */
	readonly index: number;
	/** Whether entries are missing because the token may not read them. */
	readonly isPartial: boolean;
}

/** Maximum number of characters that the page shows of an error response. */
const errorTextMax = 500;
/** A request that takes longer than this fails, for example when the network is down. */
const timeoutMs = 30_000;

/** Reads JSON from the agent's API. `path` starts with `v1/`. */
export async function fetchJson<T>(path: string, signal: AbortSignal): Promise<JsonResponse<T>> {
	const signalWithTimeout = AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]);
	const response = await request(path, signalWithTimeout, { Accept: "application/json" });
	return { value: (await response.json()) as T, index: parseIndex(response), isPartial: isPartial(response) };
}

/** Returns whether entries are missing because the token may not read them. */
export function isPartial({ headers }: Response): boolean {
	return headers.get("X-Consul-Results-Filtered-By-ACLs") === "true";
}

/**
 * Sends a write request and returns the response body. Use POST only where the endpoint accepts no other method. A form
 * on another site can send a POST but not a PUT or DELETE, so those two are safer against cross-site request forgery.
 */
export async function sendWrite(method: "PUT" | "DELETE" | "POST", path: string, body?: BodyInit): Promise<string> {
	return (await requestWrite(method, path, body)).text();
}

/** Works like `sendWrite`, but returns the whole response. */
export function requestWrite(method: "PUT" | "DELETE" | "POST", path: string, body?: BodyInit): Promise<Response> {
	return request(path, AbortSignal.timeout(timeoutMs), {}, { method, ...(body === undefined ? {} : { body }) });
}

/**
 * Sends a request with the current token to the datacenter that the page shows. Throws `StatusError` on an error
 * status. The `X-Disco-Client` header identifies the UI, so that the agent does not list it under "Used by" as a
 * consumer of what it reads.
 */
export async function request(
	path: string,
	signal: AbortSignal,
	headers: Readonly<Record<string, string>>,
	options: Pick<RequestInit, "method" | "body"> & { readonly datacenter?: string } = {},
): Promise<Response> {
	// An action with several steps must not continue after a logout.
	if (hasLoginEnded.peek()) throw new Error("The login has ended.");

	// The request would reach another endpoint.
	if (path.replace(/\?.*/s, "").split("/").some(isDotSegment))
		throw new StatusError(400, "A browser cannot send the names “.” and “..”, so this needs the command line", 0);

	const url = new URL(path, root);
	const { datacenter = currentPage.peek().datacenter, ...init } = options;
	if (datacenter !== settings.datacenter) url.searchParams.set("dc", datacenter);

	const credentials = token.peek() === "" ? {} : { "X-Consul-Token": token.peek() };
	const allHeaders = { "X-Disco-Client": "disco-ui", ...credentials, ...headers };
	// Without `no-store`, the browser would keep the responses on its disk after a logout.
	const response = await fetch(url, { ...init, cache: "no-store", headers: allHeaders, signal });
	if (response.ok) return response;

	const text = (await response.text()).trim().slice(0, errorTextMax);
	const message = text || `The agent returned status ${response.status}`;
	const error = new StatusError(response.status, message, parseIndex(response));
	if (isUnknownToken(error)) unknownTokenCount.value = unknownTokenCount.peek() + 1;
	throw error;
}

function parseIndex({ headers }: Response): number {
	return Number(headers.get("X-Consul-Index") ?? 0);
}
