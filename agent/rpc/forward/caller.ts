import { inSlices } from "../../../lib/async/in-slices.ts";
import type { Steps } from "../../../lib/async/steps.ts";
import { encodeInParts } from "../../../lib/msgpack/index.ts";
import { nodeClock } from "../../../lib/node/index.ts";
import type { EndSignal, ReadOptions, Result, WriteOptions } from "../../endpoints/index.ts";
import type { QueryMeta, QueryOptions } from "../wire/common.ts";
import { queryMeta } from "../wire/common.ts";
import { readReply } from "../wire/message-parser.ts";
import type { CalledMethod, Method, ServedCall, ServedMethod } from "../wire/rpc.ts";
import type { ReplyCache } from "./reply-cache.ts";

// Converts between endpoint calls and RPC messages. On the calling agent, `sendRead` and `sendWrite` build a request
// from the call's options. On the server, `servedRead` turns the request back into options and encodes the result.

/** The default and maximum wait time of a blocking query. */
const waitDefaultMs = 300_000;
const waitMaxMs = 600_000;
const nanosecondsPerMs = 1e6;
/** A reply up to this size is assumed to hold a short list, which servers send without applying the caller's filter. */
const shortListBytesMax = 64 * 1024;

/** Describes how a call is routed and retried. */
export interface CallKind {
	/** Whether the call only reads. If so, it can safely be retried after its connection is lost. */
	readonly isRead: boolean;
	/** How long the server may wait before it replies. */
	readonly waitMs: number;
	readonly signal?: EndSignal | undefined;
	/** Whether only the leader can handle the call, so that any other server would have to forward it. */
	readonly isForLeader?: boolean;
}

/** Sends a call to the server that should handle it. */
export interface Caller {
	/**
	 * The datacenter to send in requests that do not specify one. Requests must always name a datacenter, because
	 * Consul's servers would store an empty name verbatim in registrations.
	 */
	readonly datacenter: string;
	/** Caches the replies to earlier requests. Without it, nothing is cached. */
	readonly cache?: ReplyCache;
	/**
	 * Returns the `host:port` of the server that the next call would go to. Fails with `NO_LEADER` or `SERVERS_UNKNOWN`.
	 */
	address(): string;
	/**
	 * Calls the method and returns its reply. Fails with the server's error, or with `NO_LEADER`, `SERVERS_UNKNOWN`,
	 * `CALL_TIMEOUT`, `WAIT_ABORTED` or `CONNECTION_LOST`.
	 */
	call<Argument, Reply>(method: CalledMethod<Argument, Reply>, argument: Argument, kind: CallKind): Promise<Reply>;
}

type ReadArgument = QueryOptions & { readonly Datacenter: string };
type WriteArgument = { readonly Token: string; readonly Datacenter: string };

/** A read request, with the function that extracts the caller's value from the reply. */
type ReadRequest<Argument, Reply, Value> = ReadRequestBase<Argument> &
	({ readonly extract: (reply: Reply) => Value } | { readonly extractInSteps: (reply: Reply) => Steps<Value> });

interface ReadRequestBase<Argument> {
	/** The fields of the RPC argument that are specific to the method. */
	readonly fields: Partial<Argument>;
	readonly options: ReadOptions;
	/**
	 * Enables the reply cache, which is worthwhile for lists: if a reply has the same bytes as the previous one, the same
	 * object is returned. The key must include every input of `extract` other than `fields`, and is empty if there is no
	 * such input.
	 */
	readonly cacheKey?: string;
}

/**
 * Sends a read to a server. The request's `extract` converts the reply to the value; `extractInSteps` does the same for
 * long lists, yielding to the event loop. If the result is staler than the options allow, the read is retried on the
 * leader, because Consul's servers leave this check to the caller.
 */
export async function sendRead<Argument extends ReadArgument, Reply extends QueryMeta, Value>(
	caller: Caller,
	method: Method<Argument, Reply>,
	request: ReadRequest<Argument, Reply, Value>,
): Promise<Result<Value>> {
	const { options } = request;
	const reply = await sendReadOnce(caller, method, request);
	if (options.consistency !== "stale" || !isTooStale(reply, options.maxStaleMs)) return reply;

	// Do not block again, because the first attempt has already waited.
	return sendReadOnce(caller, method, { ...request, options: { ...options, minIndex: 0, consistency: "default" } });
}

/** Sets the wait time in the argument of a blocking query. */
export function withWait<Argument>(argument: Argument, waitMs: number): Argument {
	return waitMs === 0 ? argument : { ...argument, MaxQueryTime: Math.round(waitMs * nanosecondsPerMs) };
}

/** Returns whether the server that replied had been out of contact with the leader for longer than allowed. */
export function isTooStale(reply: unknown, maxStaleMs: number | undefined): boolean {
	if (maxStaleMs === undefined || typeof reply !== "object" || reply === null) return false;
	return "lastContactMs" in reply && Number(reply.lastContactMs) > maxStaleMs;
}

async function sendReadOnce<Argument extends ReadArgument, Reply extends QueryMeta, Value>(
	caller: Caller,
	method: Method<Argument, Reply>,
	request: ReadRequest<Argument, Reply, Value>,
): Promise<Result<Value>> {
	const { fields, options, cacheKey } = request;
	const { cache } = caller;
	if (cacheKey === undefined || cache === undefined)
		return inSlices(toResult(request, await sendRawRead(caller, method, fields, options)), nodeClock);

	// The key includes the token, because tokens with different permissions get different replies, which would otherwise
	// keep replacing each other in the cache.
	const baseKey = JSON.stringify([method.name, cacheKey, fields, options.token]);
	// Servers filter long lists, so each filter needs its own cache entry. Short lists arrive unfiltered, so all filters
	// can share one entry.
	const keyForReply = ({ length }: Uint8Array) =>
		length > shortListBytesMax ? baseKey + (options.filter ?? "") : baseKey;

	function* decode(encoded: Uint8Array): Steps<Result<Value>> {
		return yield* toResult(request, yield* readReply(method.reply, encoded));
	}

	// Replace the method's reply codec with a reader that consults the cache before it decodes.
	const reply = { readEncoded: (encoded: Uint8Array) => cache.getOrDecode(keyForReply(encoded), encoded, decode) };
	return sendRawRead(caller, { name: method.name, argument: method.argument, reply }, fields, options);
}

function* toResult<Argument, Reply extends QueryMeta, Value>(
	request: ReadRequest<Argument, Reply, Value>,
	reply: Reply,
): Steps<Result<Value>> {
	return {
		value: "extract" in request ? request.extract(reply) : yield* request.extractInSteps(reply),
		index: Math.max(1, reply.Index),
		knownLeader: reply.KnownLeader,
		lastContactMs: reply.LastContact / nanosecondsPerMs,
		...(reply.ResultsFilteredByACLs ? { filteredByAcls: true } : {}),
	};
}

/** Like `sendRead`, for replies that lack the usual query metadata. */
export function sendRawRead<Argument extends ReadArgument, Reply>(
	caller: Caller,
	method: CalledMethod<Argument, Reply>,
	fields: Partial<Argument>,
	options: ReadOptions,
): Promise<Reply> {
	const { minIndex, maxWaitMs, signal, consistency, datacenter } = options;
	const argument = { ...method.argument.zero, ...queryFields(options, caller.datacenter), ...fields };
	const isForLeader = consistency !== "stale" && isLocalDatacenter(caller, datacenter);
	return caller.call(method, argument, { isRead: true, waitMs: minIndex === 0 ? 0 : maxWaitMs, signal, isForLeader });
}

/** Sends a write to a server, preferably straight to the leader. */
export function sendWrite<Argument extends WriteArgument, Reply>(
	caller: Caller,
	method: Method<Argument, Reply>,
	fields: Partial<Argument>,
	{ datacenter, token }: WriteOptions,
): Promise<Reply> {
	const argument = { ...method.argument.zero, Datacenter: datacenter || caller.datacenter, Token: token, ...fields };
	return caller.call(method, argument, {
		isRead: false,
		waitMs: 0,
		isForLeader: isLocalDatacenter(caller, datacenter),
	});
}

/** Returns whether a call is for this datacenter. For another datacenter, the receiving server finds the leader. */
function isLocalDatacenter(caller: Caller, datacenter: string): boolean {
	return datacenter === "" || datacenter === caller.datacenter;
}

function queryFields(options: ReadOptions, localDatacenter: string): Partial<ReadArgument> {
	const { datacenter, token, consistency, maxStaleMs, minIndex, maxWaitMs } = options;
	return {
		Datacenter: datacenter || localDatacenter,
		Token: token,
		AllowStale: consistency === "stale",
		RequireConsistent: consistency === "consistent",
		MaxStaleDuration: Math.round((maxStaleMs ?? 0) * nanosecondsPerMs),
		// The server needs the filter only to report whether ACLs hid matching entries, which it does not report for
		// requests without a token.
		Filter: options.token === "" ? "" : (options.filter ?? ""),
		MinQueryIndex: minIndex,
		MaxQueryTime: minIndex === 0 ? 0 : Math.round(maxWaitMs * nanosecondsPerMs),
	};
}

/**
 * Creates the server side of a read method, which handles the requests from `sendRead`. `read` produces the result, and
 * `toFields` converts its value to the fields of the reply.
 */
export function servedRead<Argument extends ReadArgument, Reply extends QueryMeta, Value>(
	method: Method<Argument, Reply>,
	read: (argument: Argument, options: ReadOptions) => Promise<Result<Value>>,
	toFields: (value: Value) => Omit<Reply, keyof QueryMeta>,
): ServedMethod<Argument> {
	const encodedLists = new WeakMap<object, EncodedList>();

	/** A complete reply consists of the query metadata and the value's fields. */
	const buildReply = (result: Result<Value>) =>
		Object.assign(toQueryMeta(result), toFields(result.value)) as unknown as Reply;
	const encodeReply = (reply: Reply) => inSlices(collectParts(encodeInParts(method.reply, reply)), nodeClock);

	/**
	 * Encodes the reply for a list. Reuses the previous encoding if the list is the same object and the metadata is
	 * unchanged.
	 */
	function encodeList(result: Result<Value>, list: object): EncodedList["parts"] {
		const { index, knownLeader, lastContactMs, filteredByAcls } = result;
		const cached = encodedLists.get(list);
		if (
			cached?.index === index &&
			cached.knownLeader === knownLeader &&
			cached.lastContactMs === lastContactMs &&
			cached.filteredByAcls === filteredByAcls
		)
			return cached.parts;

		const parts = encodeReply(buildReply(result));
		encodedLists.set(list, { index, knownLeader, lastContactMs, filteredByAcls, parts });
		if (parts instanceof Promise) parts.catch(() => encodedLists.delete(list));
		return parts;
	}

	return {
		name: method.name,
		isRead: true,
		argument: method.argument,
		async handle(argument, call) {
			const result = await read(argument, toReadOptions(argument, call));
			const { value } = result;

			// Only lists and maps have their encoding cached. Other values are written directly, unless they are long enough
			// to need encoding in parts.
			if (!Array.isArray(value) && !(value instanceof Map)) {
				const reply = buildReply(result);
				if (method.reply.long?.isLong(reply) === true) return encodeReply(reply);
				return (writer) => method.reply.write(writer, reply);
			}

			const parts = await encodeList(result, value);

			const [firstPart] = parts;
			// A reply with a single part is appended to the header, so that both are sent in one write.
			return firstPart !== undefined && parts.length === 1 ? (writer) => writer.append(firstPart) : parts;
		},
	};
}

/** The cached encoding of a reply, with the query metadata that was encoded in it. */
interface EncodedList {
	readonly index: number;
	readonly knownLeader: boolean;
	readonly lastContactMs: number;
	readonly filteredByAcls: true | undefined;
	readonly parts: readonly Uint8Array[] | Promise<readonly Uint8Array[]>;
}

/** Collects the encoded parts of a reply, and yields after each part so that other tasks can run. */
function* collectParts(encoding: Iterator<Uint8Array, Uint8Array>): Steps<readonly Uint8Array[]> {
	const parts: Uint8Array[] = [];
	for (;;) {
		const { value, done } = encoding.next();
		parts.push(value);
		if (done === true) return parts;
		yield;
	}
}

const emptyQueryMeta = Object.fromEntries(
	Object.entries(queryMeta).map(([name, codec]) => [name, codec.zero]),
) as QueryMeta;

export function toQueryMeta({
	index,
	knownLeader,
	lastContactMs,
	filteredByAcls,
}: Omit<Result<unknown>, "value">): QueryMeta {
	return {
		...emptyQueryMeta,
		Index: index,
		KnownLeader: knownLeader,
		LastContact: Math.round(lastContactMs * nanosecondsPerMs),
		ResultsFilteredByACLs: filteredByAcls === true,
	};
}

/** Converts the query fields of a read request to the options that the endpoints expect. */
export function toReadOptions(argument: ReadArgument, { signal }: ServedCall): ReadOptions {
	const { Datacenter, Token, AllowStale, RequireConsistent, MaxStaleDuration, MinQueryIndex, MaxQueryTime, Filter } =
		argument;
	const waitMs = MaxQueryTime / nanosecondsPerMs;
	const staleOrDefault = AllowStale ? "stale" : "default";

	return {
		datacenter: Datacenter,
		token: Token,
		consistency: RequireConsistent ? "consistent" : staleOrDefault,
		maxStaleMs: AllowStale && MaxStaleDuration > 0 ? MaxStaleDuration / nanosecondsPerMs : undefined,
		minIndex: MinQueryIndex,
		maxWaitMs: waitMs <= 0 ? waitDefaultMs : Math.min(waitMs, waitMaxMs),
		signal,
		filter: Filter === "" ? undefined : Filter,
	};
}

export function toWriteOptions({ Datacenter, Token }: WriteArgument): WriteOptions {
	return { datacenter: Datacenter, token: Token };
}
