import { pause } from "../lib/env/index.ts";
import { DiscoError } from "../lib/errors.ts";
import { parseServerSentEvents } from "../lib/formats/server-sent-events.ts";
import { nodeClock } from "../lib/node/clock.ts";
import type {
	CatalogServiceEntry,
	CheckStatus,
	HealthCheck,
	KvPair,
	NodeRecord,
	ServiceEntry,
	UserEvent,
} from "../protocol/api/index.ts";
import { quietMsMin } from "./cut-off.ts";
import type { EventClient } from "./event.ts";
import { parseWithFlags } from "./flags-json.ts";
import { callOptions, parseJson, readResponse, toReadResult } from "./http/read.ts";
import { type QueryValue, type Requester, v1 } from "./http/request.ts";
import { streamError } from "./http/stream.ts";
import { kvPath } from "./kv-path.ts";
import { asDiscoError, retryDelayMs, type WatchOptions, watch } from "./watch.ts";

/** A new state of the watched data. A slow reader may skip intermediate states, but always gets the latest one. */
export interface Change<T> {
	readonly value: T;
	readonly index: number;
}

export interface ChangesOptions extends Partial<WatchOptions> {
	readonly token?: string;
	readonly datacenter?: string;
	/** An expression in the API's filter language, such as `Service.Port == 80`. */
	readonly filter?: string;
}

/**
 * Watches data for changes. `for await (const { value } of client.changes.service("web", { passing: true })) ...`
 * yields the current state and then each new one, until you leave the loop or abort `signal`. With disco, the changes
 * arrive over a single stream; with Consul, the client uses blocking queries.
 *
 * After a failure, the loop reconnects, or throws if a retry cannot fix the error. `onError` can override that
 * decision.
 */
export interface Changes {
	/** Follows the instances of a service with their checks. */
	service(
		name: string,
		options?: ChangesOptions & { readonly passing?: boolean; readonly tags?: readonly string[] },
	): AsyncGenerator<Change<readonly ServiceEntry[]>, void, undefined>;
	checks(service: string, options?: ChangesOptions): AsyncGenerator<Change<readonly HealthCheck[]>, void, undefined>;
	/** Follows all checks that are in this state. */
	state(
		state: CheckStatus | "any",
		options?: ChangesOptions,
	): AsyncGenerator<Change<readonly HealthCheck[]>, void, undefined>;
	/** Follows the user events that this agent has received recently, oldest first. */
	events(
		options?: ChangesOptions & { readonly name?: string },
	): AsyncGenerator<Change<readonly UserEvent[]>, void, undefined>;
	/** Follows the names of all services with their tags. */
	services(
		options?: ChangesOptions,
	): AsyncGenerator<Change<Readonly<Record<string, readonly string[]>>>, void, undefined>;
	instances(
		service: string,
		options?: ChangesOptions,
	): AsyncGenerator<Change<readonly CatalogServiceEntry[]>, void, undefined>;
	nodes(options?: ChangesOptions): AsyncGenerator<Change<readonly NodeRecord[]>, void, undefined>;
	/** Follows one key; the value is undefined while the key does not exist. */
	key(key: string, options?: ChangesOptions): AsyncGenerator<Change<KvPair | undefined>, void, undefined>;
	/** Follows all entries whose keys start with the prefix. */
	keys(prefix: string, options?: ChangesOptions): AsyncGenerator<Change<readonly KvPair[]>, void, undefined>;
}

export function createChanges(requester: Requester, event: EventClient): Changes {
	const follow = <T>(path: string, options: ChangesOptions = {}, query: Query = {}, parse = parseJson<T>) =>
		followChanges<T>(requester, { path, query: { ...query, filter: options.filter }, parse }, options);
	const parsePairs = (text: string, path: string) => parseWithFlags<readonly KvPair[]>(text, path);

	return {
		service: (name, options) =>
			follow(v1("health", "service", name), options, {
				passing: options?.passing === true ? 1 : undefined,
				tag: options?.tags,
			}),
		checks: (service, options) => follow(v1("health", "checks", service), options),
		state: (state, options) => follow(v1("health", "state", state), options),
		async *events(options = {}) {
			const { clock = nodeClock, random = { next: Math.random }, name } = options;
			const responses = watch(
				(wait) => event.list({ ...callOptions(options), ...(name === undefined ? {} : { name }), ...wait }),
				{ ...options, clock, random },
			);
			for await (const { value, index } of responses) yield { value, index };
		},
		services: (options) => follow(v1("catalog", "services"), options),
		instances: (service, options) => follow(v1("catalog", "service", service), options),
		nodes: (options) => follow(v1("catalog", "nodes"), options),
		key: (key, options) => follow(kvPath(key), options, {}, (text, path) => parsePairs(text, path)[0]),
		keys: (prefix, options) => follow(kvPath(prefix), options, { recurse: true }, parsePairs),
	};
}

type Query = Readonly<Record<string, QueryValue>>;

interface ChangeSource<T> {
	readonly path: string;
	readonly query: Query;
	readonly parse: (text: string, path: string) => T;
}

/** The state that is carried over from one stream to the next when reconnecting. */
interface StreamState {
	// The ID of the last event, from which a new stream resumes. Empty before the first event.
	index: string;
	// The number of consecutive failures, which determines the retry delay.
	failures: number;
	/** The raw data that was last yielded. */
	data: string | undefined;
}

/** The agent sends a keep-alive comment at least every 30 s, so a stream that stays silent for this long is broken. */
const silenceMsMax = 90_000;

/**
 * Yields changes from an event stream, and reconnects after failures. Falls back to blocking queries if the agent does
 * not support streams.
 */
async function* followChanges<T>(
	requester: Requester,
	source: ChangeSource<T>,
	options: ChangesOptions,
): AsyncGenerator<Change<T>, void, undefined> {
	const { clock = nodeClock, random = { next: Math.random } } = options;
	const signal = options.signal ?? new AbortController().signal;
	const watchOptions: WatchOptions = { ...options, clock, random, signal };
	const state: StreamState = { index: "", failures: 0, data: undefined };

	while (!signal.aborted) {
		try {
			const outcome = yield* streamChanges(requester, source, watchOptions, state);
			if (outcome === "no stream") {
				yield* pollChanges(requester, source, watchOptions);
				return;
			}
		} catch (thrown) {
			if (signal.aborted) return;
			const error = asDiscoError(thrown);
			const retryInMs = retryDelayMs(++state.failures, watchOptions);
			const decision =
				options.onError?.({ error, attempt: state.failures, retryInMs }) ?? (error.retryable ? "retry" : "stop");
			if (decision === "stop") throw error;
			await pause(retryInMs, clock, signal);
		}
	}
}

/**
 * Yields the changes from one stream. Returns "no stream" if the agent does not support streams. Otherwise it always
 * ends by throwing, even if the stream was closed cleanly, so that the caller reconnects after a delay.
 */
async function* streamChanges<T>(
	requester: Requester,
	{ path, query, parse }: ChangeSource<T>,
	options: WatchOptions & ChangesOptions,
	state: StreamState,
): AsyncGenerator<Change<T>, "no stream" | "ended", undefined> {
	const streamAbort = new AbortController();
	const abort = () => streamAbort.abort();
	options.signal?.addEventListener("abort", abort, { once: true });
	if (options.signal?.aborted === true) abort();
	let silenceTimer = options.clock.after(silenceMsMax, abort);

	try {
		const response = await requester.stream({
			path,
			query: { ...query, stream: true },
			headers: { accept: "text/event-stream", ...(state.index === "" ? {} : { "last-event-id": state.index }) },
			...callOptions(options),
			signal: streamAbort.signal,
		});
		const openedAtMs = options.clock.monotonicMs();

		try {
			// A 404 is not an error: an agent without streams returns it for a missing key.
			if (response.status >= 400 && response.status !== 404) throw await streamError(requester, path, response);
			if (!/^text\/event-stream\b/.test(response.headers["content-type"] ?? "")) return "no stream";
			for await (const { event, id, data } of parseServerSentEvents(response.body)) {
				silenceTimer.cancel();
				silenceTimer = options.clock.after(silenceMsMax, abort);
				if (event === "error")
					throw new DiscoError("STREAM_FAILED", `the stream for ${path} failed: ${data}`, { retryable: true });
				if (event !== "snapshot") continue;

				state.failures = 0;
				state.index = id;

				// Skip unchanged data, because the index also advances for changes that do not affect this result.
				if (data === state.data) continue;
				state.data = data;
				const value = parse(data, path);
				yield { value, index: Number(id) };
			}
		} finally {
			response.cancel();

			// A stream that stayed open for a while counts as a success, so that the retry delay does not grow just because a
			// proxy cuts off idle streams.
			const hasLasted = options.clock.monotonicMs() - openedAtMs >= quietMsMin;
			if (response.status === 200 && hasLasted) state.failures = 0;
		}

		throw new DiscoError("STREAM_ENDED", `the stream for ${path} ended`, { retryable: true });
	} catch (thrown) {
		// If the caller did not abort the stream, the silence timer did.
		if (streamAbort.signal.aborted && options.signal?.aborted !== true) {
			throw new DiscoError("STREAM_SILENT", `the stream for ${path} stopped sending data`, {
				cause: thrown,
				retryable: true,
			});
		}
		throw thrown;
	} finally {
		silenceTimer.cancel();
		options.signal?.removeEventListener("abort", abort);
	}
}

/** Yields changes by using blocking queries. A 404 (a missing key) counts as an empty list. */
async function* pollChanges<T>(
	requester: Requester,
	{ path, query, parse }: ChangeSource<T>,
	options: WatchOptions & ChangesOptions,
): AsyncGenerator<Change<T>, void, undefined> {
	const responses = watch(async (wait) => {
		const response = await readResponse(requester, path, { ...callOptions(options), ...wait }, query, 404);
		return toReadResult(response, response.status === 404 ? "[]" : response.body.toString("utf8"));
	}, options);

	let previousText: string | undefined;
	for await (const { value: text, index } of responses) {
		if (text === previousText) continue;
		previousText = text;
		yield { value: parse(text, path), index };
	}
}
