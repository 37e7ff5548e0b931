import { tryParseDurationMs } from "../../../lib/duration.ts";
import type { ReadOptions, WriteOptions } from "../../endpoints/index.ts";
import { badRequest } from "./failures.ts";
import type { HttpConfig } from "./options.ts";
import type { ApiRequest, ReadLimits } from "./route.ts";

/** The default and maximum wait time of a blocking query, unless configured otherwise. */
const waitDefaultMs = 300_000;
const waitMaxMs = 600_000;

/** Returns the configured limits, or Consul's defaults. */
export function resolveReadLimits(config: HttpConfig): ReadLimits {
	return {
		waitDefaultMs: config.waitDefaultMs ?? waitDefaultMs,
		waitMaxMs: config.waitMaxMs ?? waitMaxMs,
		useCache: config.useCache ?? true,
	};
}

/** The options of a read, plus the details that the response headers need. */
export interface ReadRequest extends ReadOptions {
	/** Value of the `X-Consul-Effective-Consistency` header. */
	readonly effective: "leader" | "consistent" | "stale";
	/** Whether the client allows a cached response (`?cached`). */
	readonly cached: boolean;
}

/**
 * Reads `dc`, `index`, `wait`, `stale`, `consistent`, `leader`, `max_stale`, `cached` and `Cache-Control`. Fails with
 * 400 for invalid values and for mutually exclusive modes.
 */
export function readOptions(request: ApiRequest): ReadRequest {
	const { query, token, watchSet } = request;
	// Most requests have no parameters, so they skip the parsing.
	const usesDefaults = query.isEmpty && request.headers["cache-control"] === undefined;
	const minIndex = usesDefaults ? 0 : parseIndex(query.first("index"));
	const maxWaitMs = usesDefaults ? waitDefaultMs : parseWait(query.first("wait"), request.readLimits);
	const { consistency, effective, maxStaleMs, cached } = usesDefaults ? defaultConsistency : parseConsistency(request);

	// Build the result as a single literal with the same fields for every request, because spreading objects into it
	// takes ten times as long.
	return {
		datacenter: query.first("dc") ?? "",
		token,
		consistency,
		effective,
		maxStaleMs,
		cached,
		minIndex,
		maxWaitMs,
		signal: minIndex > 0 ? request.signal() : undefined,
		filter: query.first("filter") || undefined,
		notes: watchSet,
	};
}

type Consistency = Pick<ReadRequest, "consistency" | "effective" | "maxStaleMs" | "cached">;

const defaultConsistency: Consistency = {
	consistency: "default",
	effective: "leader",
	maxStaleMs: undefined,
	cached: false,
};

/** Reads the part of `readOptions` that determines how fresh the response must be. Fails like `readOptions`. */
export function parseConsistency(request: ApiRequest): Consistency {
	const { query } = request;
	checkCacheControl(request.headers["cache-control"]);

	const maxStaleMs = parseMaxStale(query.first("max_stale"));
	const stale = query.has("stale") || maxStaleMs !== undefined;
	const consistent = query.has("consistent");
	const cached = request.readLimits.useCache && query.has("cached");

	if (stale && consistent) throw badRequest("Cannot specify ?stale with ?consistent, conflicting semantics.");
	if (cached && consistent) throw badRequest("Cannot specify ?cached with ?consistent, conflicting semantics.");

	const nonDefaultMode = stale ? "stale" : consistent ? "consistent" : undefined;
	return {
		consistency: nonDefaultMode ?? "default",
		effective: nonDefaultMode ?? "leader",
		maxStaleMs,
		cached,
	};
}

/**
 * Returns the wait time for a request that blocks on the agent's local state. Such a request does not use `index`, but
 * an invalid `index` still fails with 400, as in Consul.
 */
export function parseWaitParam({ query, readLimits }: ApiRequest): number {
	const waitMs = parseWait(query.first("wait"), readLimits);
	parseIndex(query.first("index"));
	return waitMs;
}

/** Returns the options of a write: the target datacenter (`?dc`) and the token. */
export function writeOptions(request: ApiRequest): WriteOptions {
	return { datacenter: request.query.first("dc") ?? "", token: request.token };
}

function parseIndex(text: string | undefined): number {
	if (text === undefined || text === "") return 0;
	if (!/^\d{1,20}$/.test(text) || BigInt(text) > 0xffff_ffff_ffff_ffffn) throw badRequest("Invalid index");
	return Number(text);
}

function parseWait(text: string | undefined, limits: ReadLimits): number {
	const waitMs = text === undefined || text === "" ? 0 : tryParseDurationMs(text);
	if (waitMs === undefined) throw badRequest("Invalid wait time");
	return Math.min(waitMs <= 0 ? limits.waitDefaultMs : waitMs, limits.waitMaxMs);
}

function parseMaxStale(text: string | undefined): number | undefined {
	if (text === undefined || text === "") return undefined;
	const maxStaleMs = tryParseDurationMs(text);
	if (maxStaleMs === undefined) throw badRequest(`Invalid max_stale value ${JSON.stringify(text)}`);
	return maxStaleMs;
}

/**
 * Fails with 400 if `max-age` or `stale-if-error` is not a number. This applies to every read, even though the header
 * only matters together with `?cached`.
 */
function checkCacheControl(header: string | undefined): void {
	if (header === undefined) return;
	for (const part of header.split(",")) {
		const [, seconds] = /^(?:max-age|stale-if-error)=(.*)$/.exec(part.trim().toLowerCase()) ?? [];
		if (seconds !== undefined && !/^\d+$/.test(seconds)) throw badRequest("Invalid Cache-Control header.");
	}
}
