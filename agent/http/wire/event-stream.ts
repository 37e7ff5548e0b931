import { DiscoError, errorMessage } from "../../../lib/errors.ts";
import { encodeJson } from "../../../lib/json/index.ts";
import type { EndSignal } from "../../endpoints/index.ts";
import { badRequest } from "../handler/failures.ts";
import type { Query } from "../handler/query-string.ts";
import { type Reply, stream } from "../handler/reply.ts";
import type { ApiRequest, Context, Operation } from "../handler/route.ts";
import { deltaJson, type Elements, keyedElements, noElements, snapshotJson } from "./delta.ts";
import { contentPieces, type EncodedResponses, encodePieces } from "./encode-body.ts";
import { errorEvent, eventEnd, eventStart, formatEvent } from "./event-frames.ts";
import type { RecentResponses } from "./recent-responses.ts";
import type { ResponseThrottle } from "./response-throttle.ts";

/**
 * Maximum duration of one blocking query. If nothing has changed by then, an SSE comment is sent, which reveals dead
 * connections.
 */
const heartbeatMs = 30_000;
/** How long a client waits before it reconnects to a lost stream. */
const retryMs = 1_000;

/**
 * Streams with at least this many elements, and all streams with `?brief`, are paced: they send at most one event per
 * tick (four per second), because the web UI does not redraw more often. All paced streams use the same ticks, so that
 * they read the same state and share the encoding.
 */
const pacedElementsMin = 1_000;
const tickMs = 250;

interface StreamDependencies {
	readonly encoded: EncodedResponses;
	readonly throttle: ResponseThrottle;
	readonly recentResponses: RecentResponses;
}

/**
 * Serves `?stream` on a blocking endpoint with Server-Sent Events (WHATWG HTML section 9.2), by running the endpoint's
 * handler as a blocking query in a loop. Each event carries the current state of the response. If a client reads
 * slowly, its next event includes all changes since the last one, so nothing accumulates on the server. The ID of an
 * event is the index. A client that reconnects with that ID in `Last-Event-ID` is not sent what it already has.
 *
 * A `snapshot` event contains the same body as the response without `?stream` (`[]` for a key that does not exist).
 * With `&delta`, it contains an object with the elements by key, and later events are of type `delta`:
 * `{"Added":{key:element},"Changed":{...},"Removed":[key]}`. A later `snapshot` replaces all elements; it is sent when
 * a slow client resumes (see `cache/streams.ts`).
 *
 * Fails with 400 for `?raw`, or if the endpoint does not support blocking queries.
 */
export async function eventStream(
	request: ApiRequest,
	context: Context,
	operation: Operation,
	deps: StreamDependencies,
): Promise<Reply> {
	if (request.query.has("raw")) throw badRequest("Cannot stream a raw value; remove ?raw");

	// A 404 can be streamed too, because the key may be created later.
	const first = await runBlockingQuery(request, context, operation, "");
	if (first.status !== 200 && first.status !== 404) return first;
	if (replyIndex(first) === undefined)
		throw badRequest("This endpoint cannot be streamed, because it does not support blocking queries");

	const lastEventId = request.headers["last-event-id"];
	const events = generateEvents(first, typeof lastEventId === "string" ? lastEventId : "", {
		next: (index) => runBlockingQuery(request, context, operation, index),
		signal: request.signal(),
		delta: request.query.has("delta"),
		findEarlierElements: (id) => {
			const pieces = deps.recentResponses.find(request, id);
			return pieces && keyedElements(pieces);
		},
		isPaced: request.query.has("brief"),
		context,
		deps,
	});

	return stream(events, "text/event-stream", { "Cache-Control": "no-store", "X-Accel-Buffering": "no" });
}

interface StreamSource {
	/** Waits for a change after this index, and returns the new response. */
	readonly next: (index: string) => Promise<Reply>;
	readonly signal: EndSignal;
	/** Whether the client requested `?delta`. */
	readonly delta: boolean;
	/**
	 * Returns the elements of the earlier response with this index, if they are still cached. The client has already read
	 * them, so the stream can start with a delta.
	 */
	readonly findEarlierElements: (index: string) => Elements | undefined;
	/** Whether to limit the stream to one event per tick even if it has few elements. */
	readonly isPaced: boolean;
	readonly context: Context;
	readonly deps: StreamDependencies;
}

/** Yields the events of a stream: first what the client is missing, then one event for each change. */
async function* generateEvents(
	first: Reply,
	lastEventId: string,
	source: StreamSource,
): AsyncGenerator<Uint8Array | string> {
	const { signal, deps } = source;
	yield `retry: ${retryMs}\n\n`;

	let reply = first;
	let index = replyIndex(first) ?? "1";

	// The elements that the client has, which are the base of the next delta. Undefined if no deltas can be sent.
	let clientElements: Elements | undefined;
	if (index === lastEventId) {
		// The client is up to date, so there is nothing to send yet.
		clientElements = source.delta ? replyElements(reply) : undefined;
	} else {
		// The client is behind. Send a delta if its last response is still cached, and a snapshot otherwise.
		const earlierElements = source.delta ? source.findEarlierElements(lastEventId) : undefined;
		const currentElements = earlierElements === undefined ? undefined : replyElements(reply);
		if (earlierElements !== undefined && currentElements !== undefined) {
			clientElements = currentElements;
			yield deltaEvent(index, earlierElements, currentElements);
		} else {
			const snapshot = await snapshotEvent(reply, index, source);
			clientElements = snapshot.elements;
			yield* snapshot.pieces;
		}
	}

	while (!signal.aborted) {
		const isLarge = clientElements !== undefined && clientElements.items.length >= pacedElementsMin;
		if (source.isPaced || isLarge) await waitForTick(source.context);

		const { clock } = source.context;
		const startMs = clock.monotonicMs();
		try {
			reply = await source.next(index);
		} catch (error) {
			if (!signal.aborted) yield errorEvent(errorMessage(error));
			return;
		}
		await deps.throttle.next();

		const newIndex = replyIndex(reply) ?? index;
		if (newIndex === index) {
			// Nothing has changed, so send an SSE comment as a heartbeat. If the endpoint returned without blocking, wait for
			// a tick first, so that this loop does not spin.
			if (clock.monotonicMs() - startMs < tickMs) await waitForTick(source.context);
			yield ":\n\n";
			continue;
		}

		index = newIndex;
		const elements = source.delta ? replyElements(reply) : undefined;
		if (clientElements === undefined || elements === undefined) {
			const snapshot = await snapshotEvent(reply, index, source);
			clientElements = snapshot.elements;
			yield* snapshot.pieces;
			continue;
		}

		yield deltaEvent(index, clientElements, elements);
		clientElements = elements;
	}
}

/** Returns the event for a change. Even if the change does not affect this response, the client needs the new ID. */
function deltaEvent(index: string, before: Elements, after: Elements): string {
	return formatEvent("delta", index, deltaJson(before, after) ?? '{"Added":{},"Changed":{},"Removed":[]}');
}

function waitForTick({ clock }: Context): Promise<void> {
	return new Promise((resolve) => void clock.after(tickMs - (clock.monotonicMs() % tickMs), resolve));
}

async function snapshotEvent(
	reply: Reply,
	index: string,
	{ delta, context, deps }: StreamSource,
): Promise<{ readonly elements: Elements | undefined; readonly pieces: readonly (Uint8Array | string)[] }> {
	const elements = delta ? replyElements(reply) : undefined;
	if (elements !== undefined) return { elements, pieces: [formatEvent("snapshot", index, snapshotJson(elements))] };
	const data = await encodeFullBody(reply, context, deps);
	return { elements: undefined, pieces: [eventStart("snapshot", index), ...data, eventEnd] };
}

/**
 * Returns the body as a single line, as event data requires. The encoded bytes are shared with the responses to
 * ordinary blocking queries.
 */
async function encodeFullBody(
	{ body }: Reply,
	{ clock }: Context,
	{ encoded }: StreamDependencies,
): Promise<readonly (Uint8Array | string)[]> {
	switch (body.kind) {
		case "json":
			return [encodeJson(body.value)];
		case "json-pieces":
			return contentPieces((await encodePieces(body.pieces, { pretty: false, gzip: false }, encoded, clock)).content);
		// `empty` means that a key does not exist. Responses with an index never have the other kinds of body.
		case "empty":
		case "text":
		case "bytes":
		case "stream":
			return ["[]"];
	}
}

/**
 * Returns the elements of a reply by key. The result is empty for a key or prefix that does not exist, and undefined if
 * the elements have no keys.
 */
function replyElements({ body }: Reply): Elements | undefined {
	if (body.kind === "empty") return noElements;
	return body.kind === "json-pieces" ? keyedElements(body.pieces) : undefined;
}

function replyIndex({ headers }: Reply): string | undefined {
	return headers["X-Consul-Index"];
}

/**
 * Runs the request as a blocking query that waits for a change after `index`. With an empty `index`, it returns the
 * current state immediately.
 */
async function runBlockingQuery(
	request: ApiRequest,
	context: Context,
	operation: Operation,
	index: string,
): Promise<Reply> {
	const reply = await operation.handle(new RequestWithOverrides(request, { index, wait: `${heartbeatMs}ms` }), context);
	if (index !== "" && reply.status !== 200 && reply.status !== 404) {
		throw new DiscoError("STREAM_ENDED", reply.body.kind === "text" ? reply.body.text : `status ${reply.status}`);
	}
	return reply;
}

/** Wraps a request and overrides some of its query parameters. */
class RequestWithOverrides implements ApiRequest {
	readonly query: Query;
	readonly #request: ApiRequest;

	constructor(request: ApiRequest, overrides: Readonly<Record<string, string>>) {
		const { query } = request;
		this.#request = request;
		this.query = {
			first: (name) => (Object.hasOwn(overrides, name) ? overrides[name] : query.first(name)),
			all: (name) => query.all(name),
			has: (name) => query.has(name),
			isEmpty: false,
		};
	}

	get item() {
		return this.#request.item;
	}

	get url() {
		return this.#request.url;
	}

	get headers() {
		return this.#request.headers;
	}

	get body() {
		return this.#request.body;
	}

	get bodyStream() {
		return this.#request.bodyStream;
	}

	get token() {
		return this.#request.token;
	}

	get explicitToken() {
		return this.#request.explicitToken;
	}

	get caller() {
		return this.#request.caller;
	}

	reauthorize(): Promise<void> {
		return this.#request.reauthorize();
	}

	get authorizer() {
		return this.#request.authorizer;
	}

	get readLimits() {
		return this.#request.readLimits;
	}

	signal(): EndSignal {
		return this.#request.signal();
	}

	clientAddress(): string {
		return this.#request.clientAddress();
	}

	connectionAddress(): string {
		return this.#request.connectionAddress();
	}
}
