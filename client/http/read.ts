import { DiscoError } from "../../lib/errors.ts";
import { statusError } from "../errors.ts";
import type { Answer } from "./exchange.ts";
import type { CallOptions, QueryValue, Requester } from "./request.ts";

/** Options that every read accepts. They map to the API's query parameters. */
export interface ReadOptions extends CallOptions {
	/** Blocks until the index is greater than this one, or until `waitMs` has passed. 0 does not block. */
	readonly index?: number;
	/** Maximum time to wait when `index` is set (default: 5 minutes). */
	readonly waitMs?: number;
	readonly consistency?: "default" | "consistent" | "stale";
	/** Sorts the results by round-trip time from this node; `_agent` means the agent's own node. */
	readonly near?: string;
	readonly nodeMeta?: Readonly<Record<string, string>>;
	/** An expression in the API's filter language, such as `Service.Port == 80`. */
	readonly filter?: string;
}

/** The value that a read returned, with the metadata from the response headers. */
export interface ReadResult<T> {
	readonly value: T;
	/** Pass this to the next read to wait for changes. It is 0 if the response has no index. */
	readonly index: number;
	/** Whether the responding server knew of a leader. */
	readonly knownLeader: boolean;
	/** Time since the responding server last heard from the leader. */
	readonly lastContactMs: number;
	/** The consistency mode that the agent actually used (`default`, `stale`, ...), if the agent reports it. */
	readonly effectiveConsistency?: string;
	/**
	 * Set if the agent left out entries that the token may not read. Granting the missing permission does not change the
	 * index, so it does not wake a blocking query.
	 */
	readonly filteredByAcls?: true;
	/**
	 * Set if the agent's default ACL policy is deny. An empty response can then mean that the token may not read the
	 * entries.
	 */
	readonly deniesByDefault?: true;
}

const waitMsDefault = 300_000;
/** Extra time that a blocking query is allowed, to cover network delays and a busy agent. */
const graceMs = 15_000;

/** Reads JSON. Errors: those of `Requester.call`, and `ANSWER_INVALID` if the response is not JSON. */
export async function read<T>(
	requester: Requester,
	path: string,
	options: ReadOptions = {},
	query: Readonly<Record<string, QueryValue>> = {},
): Promise<ReadResult<T>> {
	const response = await readResponse(requester, path, options, query);
	return toReadResult(response, parseJson<T>(response.body.toString("utf8"), path));
}

/** Like `read`, but returns undefined if the status is 404. */
export async function readOptional<T>(
	requester: Requester,
	path: string,
	options: ReadOptions = {},
	query: Readonly<Record<string, QueryValue>> = {},
	parse: (text: string) => T = (text) => parseJson<T>(text, path),
): Promise<ReadResult<T | undefined>> {
	const response = await readResponse(requester, path, options, query, 404);
	return toReadResult(response, response.status === 404 ? undefined : parse(response.body.toString("utf8")));
}

/** Sends a read and returns the raw response. Fails unless the status is 2xx or `allowedStatus`. */
export async function readResponse(
	requester: Requester,
	path: string,
	options: ReadOptions,
	query: Readonly<Record<string, QueryValue>> = {},
	allowedStatus?: number,
): Promise<Answer> {
	const { token, datacenter, signal } = options;
	const request = {
		path,
		query: buildQuery(query, options),
		token,
		datacenter,
		signal,
		timeoutMs: readTimeoutMs(options),
	};
	if (allowedStatus === undefined) return requester.call(request);

	const response = await requester.request(request);
	if (response.status === 404 && !isFromAgent(response))
		throw new DiscoError(
			"AGENT_UNREACHABLE",
			`the 404 for GET ${path} at ${requester.address} does not come from an agent; check the address, and that a proxy there reaches the agent`,
			{ retryable: true },
		);
	if (response.status === allowedStatus || (response.status >= 200 && response.status < 300)) return response;
	throw statusError(requester.address, "GET", path, response);
}

/** Recognizes the agent's own responses. A proxy in front of it can return a 404 of its own while the agent is down. */
function isFromAgent({ headers }: Answer): boolean {
	return "x-consul-index" in headers || "x-consul-default-acl-policy" in headers;
}

/** Parses a JSON response body. Error: `ANSWER_INVALID`. */
export function parseJson<T>(text: string, path: string): T {
	try {
		return JSON.parse(text) as T;
	} catch (error) {
		throw new DiscoError("ANSWER_INVALID", `the response to ${path} is not JSON; is this the agent's HTTP address?`, {
			cause: error,
		});
	}
}

/** Picks the options that are common to all calls. */
export function callOptions(options: CallOptions): CallOptions {
	return {
		token: options.token,
		datacenter: options.datacenter,
		signal: options.signal,
		timeoutMs: options.timeoutMs,
	};
}

/** Combines a value with the metadata in the response headers. */
export function toReadResult<T>(response: Answer, value: T): ReadResult<T> {
	const consistency = getHeader(response, "x-consul-effective-consistency");
	return {
		value,
		index: parseUnsigned(getHeader(response, "x-consul-index")),
		knownLeader: getHeader(response, "x-consul-knownleader") === "true",
		lastContactMs: parseUnsigned(getHeader(response, "x-consul-lastcontact")),
		...(consistency === undefined ? {} : { effectiveConsistency: consistency }),
		...(getHeader(response, "x-consul-results-filtered-by-acls") === "true" ? { filteredByAcls: true } : {}),
		...(getHeader(response, "x-consul-default-acl-policy") === "deny" ? { deniesByDefault: true } : {}),
	};
}

function getHeader(response: Answer, name: string): string | undefined {
	const value = response.headers[name];
	return Array.isArray(value) ? value[0] : value;
}

/** Parses a non-negative integer. Returns 0 if the text is missing or invalid. */
function parseUnsigned(text: string | undefined): number {
	return text !== undefined && /^\d+$/.test(text) ? Number(text) : 0;
}

function buildQuery(params: Readonly<Record<string, QueryValue>>, options: ReadOptions): Record<string, QueryValue> {
	const isBlocking = options.index !== undefined && options.index > 0;
	return Object.assign({}, params, {
		// An index in `params` takes precedence. Event lists need this, because their index is too large for a number.
		index: params["index"] ?? (isBlocking ? options.index : undefined),
		wait: options.waitMs === undefined ? undefined : `${Math.round(options.waitMs)}ms`,
		consistent: options.consistency === "consistent",
		stale: options.consistency === "stale",
		near: options.near,
		"node-meta":
			options.nodeMeta === undefined
				? undefined
				: Object.entries(options.nodeMeta).map(([key, value]) => `${key}:${value}`),
		filter: options.filter,
	});
}

/**
 * Returns the timeout of a read, which must outlast the wait of a blocking query. Undefined means the client's default.
 */
function readTimeoutMs(options: ReadOptions): number | undefined {
	if (options.timeoutMs !== undefined) return options.timeoutMs;
	if (options.index === undefined || options.index <= 0) return undefined;

	const waitMs = options.waitMs ?? waitMsDefault;
	// The agent extends the wait by a random amount of up to one sixteenth, so that not all callers return at the same
	// time.
	return waitMs + waitMs / 16 + graceMs;
}
