import type {
	CatalogServiceEntry,
	CheckStatus,
	HealthCheck,
	KvPair,
	NodeRecord,
	ServiceEntry,
	UserEvent,
} from "../lib/api/index.ts";
import { pause } from "../lib/env/index.ts";
import { DiscoError } from "../lib/errors.ts";
import { nodeClock } from "../lib/node/clock.ts";
import { quietMsMin } from "./cut-off.ts";
import type { EventClient } from "./event.ts";
import { parseWithFlags } from "./flags-json.ts";
import { callOptions, parseJson, readResponse, result } from "./http/read.ts";
import { type QueryValue, type Requester, v1 } from "./http/request.ts";
import { eventsOf } from "./http/server-sent-events.ts";
import { streamError } from "./http/stream.ts";
import { kvPath } from "./kv-path.ts";
import { asDiscoError, retryDelayMs, type WatchOptions, watch } from "./watch.ts";

/** A new state of the followed data. A slow reader misses states in between, but never the last one. */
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
 * Follows data: `for await (const { value } of client.changes.service("web", { passing: true })) ...` yields the current state and then
 * each new one, until you leave the loop or abort `signal`. disco sends the changes over one stream, Consul answers blocking queries.
 * The loop reconnects until it succeeds, unless `onError` decides otherwise, and ends with errors that a retry cannot fix.
 */
export interface Changes {
	/** Follows the instances of a service with their checks. */
	service(
		name: string,
		options?: ChangesOptions & { readonly passing?: boolean; readonly tags?: readonly string[] },
	): AsyncGenerator<Change<readonly ServiceEntry[]>, void, undefined>;
	checks(service: string, options?: ChangesOptions): AsyncGenerator<Change<readonly HealthCheck[]>, void, undefined>;
	/** Returns all checks in this state. */
	state(
		state: CheckStatus | "any",
		options?: ChangesOptions,
	): AsyncGenerator<Change<readonly HealthCheck[]>, void, undefined>;
	/** Follows the user events that this agent has received lately, oldest first. */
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
		changes<T>(requester, { path, query: { ...query, filter: options.filter }, parse }, options);
	const pairs = (text: string, path: string) => parseWithFlags<readonly KvPair[]>(text, path);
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
		key: (key, options) => follow(kvPath(key), options, {}, (text, path) => pairs(text, path)[0]),
		keys: (prefix, options) => follow(kvPath(prefix), options, { recurse: true }, pairs),
	};
}

type Query = Readonly<Record<string, QueryValue>>;

interface Followed<T> {
	readonly path: string;
	readonly query: Query;
	readonly parse: (text: string, path: string) => T;
}

interface StreamState {
	index: string;
	failures: number;
	/** The last answer that was yielded. */
	data: string | undefined;
}

/** The agent sends a comment at least every 30 s, so a stream that is silent for longer is broken. */
const silenceMsMax = 90_000;

async function* changes<T>(
	requester: Requester,
	followed: Followed<T>,
	options: ChangesOptions,
): AsyncGenerator<Change<T>, void, undefined> {
	const { clock = nodeClock, random = { next: Math.random } } = options;
	const signal = options.signal ?? new AbortController().signal;
	const loop: WatchOptions = { ...options, clock, random, signal };
	const state: StreamState = { index: "", failures: 0, data: undefined };
	while (!signal.aborted) {
		try {
			if ((yield* streamed(requester, followed, loop, state)) === "no stream") {
				yield* polled(requester, followed, loop);
				return;
			}
		} catch (thrown) {
			if (signal.aborted) return;
			const error = asDiscoError(thrown);
			const retryInMs = retryDelayMs(++state.failures, loop);
			const verdict =
				options.onError?.({ error, attempt: state.failures, retryInMs }) ?? (error.retryable ? "retry" : "stop");
			if (verdict === "stop") throw error;
			await pause(retryInMs, clock, signal);
		}
	}
}

/** Yields the changes of one stream. Returns "no stream" if the agent does not support streams. Fails when the stream ends. */
async function* streamed<T>(
	requester: Requester,
	{ path, query, parse }: Followed<T>,
	options: WatchOptions & ChangesOptions,
	state: StreamState,
): AsyncGenerator<Change<T>, "no stream" | "ended", undefined> {
	const ending = new AbortController();
	const abort = () => ending.abort();
	options.signal?.addEventListener("abort", abort, { once: true });
	if (options.signal?.aborted === true) abort();
	let silence = options.clock.after(silenceMsMax, abort);
	try {
		const response = await requester.stream({
			path,
			query: { ...query, stream: true },
			headers: { accept: "text/event-stream", ...(state.index === "" ? {} : { "last-event-id": state.index }) },
			...callOptions(options),
			signal: ending.signal,
		});
		const openedAtMs = options.clock.monotonicMs();
		try {
			if (response.status >= 400 && response.status !== 404) throw await streamError(requester, path, response);
			if (!/^text\/event-stream\b/.test(response.headers["content-type"] ?? "")) return "no stream";
			for await (const { event, id, data } of eventsOf(response.body)) {
				silence.cancel();
				silence = options.clock.after(silenceMsMax, abort);
				if (event === "error")
					throw new DiscoError("STREAM_FAILED", `the stream of ${path}: ${data}`, { retryable: true });
				if (event !== "snapshot") continue;
				state.failures = 0;
				state.index = id;
				// The index also changes when something changes that is not part of this answer.
				if (data === state.data) continue;
				state.data = data;
				const value = parse(data, path);
				yield { value, index: Number(id) };
			}
		} finally {
			response.cancel();

			// A proxy that cuts off quiet streams must not cause a growing pause.
			const hasLasted = options.clock.monotonicMs() - openedAtMs >= quietMsMin;
			if (response.status === 200 && hasLasted) state.failures = 0;
		}
		throw new DiscoError("STREAM_ENDED", `the stream of ${path} has ended`, { retryable: true });
	} catch (thrown) {
		if (ending.signal.aborted && options.signal?.aborted !== true) {
			throw new DiscoError("STREAM_SILENT", `the stream of ${path} was silent`, { cause: thrown, retryable: true });
		}
		throw thrown;
	} finally {
		silence.cancel();
		options.signal?.removeEventListener("abort", abort);
	}
}

async function* polled<T>(
	requester: Requester,
	{ path, query, parse }: Followed<T>,
	options: WatchOptions & ChangesOptions,
): AsyncGenerator<Change<T>, void, undefined> {
	const responses = watch(async (wait) => {
		const response = await readResponse(requester, path, { ...callOptions(options), ...wait }, query, 404);
		return result(response, response.status === 404 ? "[]" : response.body.toString("utf8"));
	}, options);
	let last: string | undefined;
	for await (const { value: text, index } of responses) {
		if (text === last) continue;
		last = text;
		yield { value: parse(text, path), index };
	}
}
