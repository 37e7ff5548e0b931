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

/** The wait of a blocking query that does not name one, and the longest wait. */
const waitDefaultMs = 300_000;
const waitMaxMs = 600_000;
const nanosecondsPerMs = 1e6;
/** A reply up to this size is a short list. */
const shortBytesMax = 64 * 1024;

export interface CallKind {
	/** A read may be repeated after its connection was lost. */
	readonly isRead: boolean;
	/** How long the server may wait before it answers. */
	readonly waitMs: number;
	readonly signal?: EndSignal | undefined;
	/** Only the leader can answer, so any other server would forward the call. */
	readonly isForLeader?: boolean;
}

/** Sends a call to the server that should answer it. */
export interface Caller {
	/**
	 * Requests that do not name a datacenter are sent with this one, because Consul's servers store the name in a registration as it
	 * is.
	 */
	readonly datacenter: string;
	/** The last answers to earlier requests; without it, none are cached. */
	readonly cache?: ReplyCache;
	/** Returns `host:port` of the server that would be asked now. Fails with `NO_LEADER` or `SERVERS_UNKNOWN`. */
	address(): string;
	/** Fails with the server's error, or with `NO_LEADER`, `SERVERS_UNKNOWN`, `CALL_TIMEOUT`, `WAIT_ABORTED`, `CONNECTION_LOST`. */
	call<Argument, Reply>(method: CalledMethod<Argument, Reply>, argument: Argument, kind: CallKind): Promise<Reply>;
}

type ReadArgument = QueryOptions & { readonly Datacenter: string };
type WriteArgument = { readonly Token: string; readonly Datacenter: string };

type Question<Argument, Reply, Value> = Asked<Argument> &
	({ readonly take: (reply: Reply) => Value } | { readonly takeInSteps: (reply: Reply) => Steps<Value> });

interface Asked<Argument> {
	readonly fields: Partial<Argument>;
	readonly options: ReadOptions;
	/** Given for lists, so that the same bytes result in the same object. It says what `take` does in addition to what the fields say. */
	readonly cacheKey?: string;
}

/**
 * Sends a read to a server; `take` extracts the value from the reply, or `takeInSteps` if that can take long. If the answer is
 * older than the options allow, the leader is asked instead, because Consul's servers leave this check to the caller.
 */
export async function ask<Argument extends ReadArgument, Reply extends QueryMeta, Value>(
	caller: Caller,
	method: Method<Argument, Reply>,
	question: Question<Argument, Reply, Value>,
): Promise<Result<Value>> {
	const { options } = question;
	const reply = await askOnce(caller, method, question);
	if (options.consistency !== "stale" || !isTooOld(reply, options.maxStaleMs)) return reply;
	// A blocking query has already waited.
	return askOnce(caller, method, { ...question, options: { ...options, minIndex: 0, consistency: "default" } });
}

/** Returns the argument of a call for an attempt that may wait this long. */
export function withWait<Argument>(argument: Argument, waitMs: number): Argument {
	return waitMs === 0 ? argument : { ...argument, MaxQueryTime: Math.round(waitMs * nanosecondsPerMs) };
}

/** Returns whether the answering server had not heard from the leader for longer than allowed. */
export function isTooOld(reply: unknown, maxStaleMs: number | undefined): boolean {
	if (maxStaleMs === undefined || typeof reply !== "object" || reply === null) return false;
	return "lastContactMs" in reply && Number(reply.lastContactMs) > maxStaleMs;
}

async function askOnce<Argument extends ReadArgument, Reply extends QueryMeta, Value>(
	caller: Caller,
	method: Method<Argument, Reply>,
	asked: Question<Argument, Reply, Value>,
): Promise<Result<Value>> {
	const { fields, options, cacheKey } = asked;
	const { cache } = caller;
	if (cacheKey === undefined || cache === undefined)
		return inSlices(answerOf(asked, await askRaw(caller, method, fields, options)), nodeClock);
	// Tokens with different rights get different answers. If they shared a place, each would replace the other's.
	const question = JSON.stringify([method.name, cacheKey, fields, options.token]);
	// Servers leave short lists unfiltered, so all filters share a place for them.
	const placeOf = ({ length }: Uint8Array) => (length > shortBytesMax ? question + (options.filter ?? "") : question);
	function* decoded(encoded: Uint8Array): Steps<Result<Value>> {
		return yield* answerOf(asked, yield* readReply(method.reply, encoded));
	}
	const reply = { readEncoded: (encoded: Uint8Array) => cache.answerTo(placeOf(encoded), encoded, decoded) };
	return askRaw(caller, { name: method.name, argument: method.argument, reply }, fields, options);
}

function* answerOf<Argument, Reply extends QueryMeta, Value>(
	question: Question<Argument, Reply, Value>,
	reply: Reply,
): Steps<Result<Value>> {
	return {
		value: "take" in question ? question.take(reply) : yield* question.takeInSteps(reply),
		index: Math.max(1, reply.Index),
		knownLeader: reply.KnownLeader,
		lastContactMs: reply.LastContact / nanosecondsPerMs,
		...(reply.ResultsFilteredByACLs ? { filteredByAcls: true } : {}),
	};
}

/** Like `ask`, for replies without the metadata that other answers to reads have. */
export function askRaw<Argument extends ReadArgument, Reply>(
	caller: Caller,
	method: CalledMethod<Argument, Reply>,
	fields: Partial<Argument>,
	options: ReadOptions,
): Promise<Reply> {
	const { minIndex, maxWaitMs, signal, consistency, datacenter } = options;
	const argument = { ...method.argument.zero, ...queryFields(options, caller.datacenter), ...fields };
	const isForLeader = consistency !== "stale" && isOwn(caller, datacenter);
	return caller.call(method, argument, { isRead: true, waitMs: minIndex === 0 ? 0 : maxWaitMs, signal, isForLeader });
}

export function command<Argument extends WriteArgument, Reply>(
	caller: Caller,
	method: Method<Argument, Reply>,
	fields: Partial<Argument>,
	{ datacenter, token }: WriteOptions,
): Promise<Reply> {
	const argument = { ...method.argument.zero, Datacenter: datacenter || caller.datacenter, Token: token, ...fields };
	return caller.call(method, argument, { isRead: false, waitMs: 0, isForLeader: isOwn(caller, datacenter) });
}

/** Returns whether a call is for this datacenter. The leader of another one is found by the server that receives the call. */
function isOwn(caller: Caller, datacenter: string): boolean {
	return datacenter === "" || datacenter === caller.datacenter;
}

function queryFields(options: ReadOptions, own: string): Partial<ReadArgument> {
	const { datacenter, token, consistency, maxStaleMs, minIndex, maxWaitMs } = options;
	return {
		Datacenter: datacenter || own,
		Token: token,
		AllowStale: consistency === "stale",
		RequireConsistent: consistency === "consistent",
		MaxStaleDuration: Math.round((maxStaleMs ?? 0) * nanosecondsPerMs),
		Filter: options.token === "" ? "" : (options.filter ?? ""),
		MinQueryIndex: minIndex,
		MaxQueryTime: minIndex === 0 ? 0 : Math.round(maxWaitMs * nanosecondsPerMs),
	};
}

/** Returns a method that answers the requests of `ask`. */
export function servedRead<Argument extends ReadArgument, Reply extends QueryMeta, Value>(
	method: Method<Argument, Reply>,
	act: (argument: Argument, options: ReadOptions) => Promise<Result<Value>>,
	fieldsOf: (value: Value) => Omit<Reply, keyof QueryMeta>,
): ServedMethod<Argument> {
	const encodedLists = new WeakMap<object, EncodedList>();

	/** The metadata and the other fields are the complete reply. */
	const replyOf = (reply: Result<Value>) => Object.assign(metaOf(reply), fieldsOf(reply.value)) as unknown as Reply;
	const partsOf = (reply: Reply) => inSlices(allParts(encodeInParts(method.reply, reply)), nodeClock);

	/** Encodes an answer. A list that is the same object as before is not encoded again. */
	function encodedList(reply: Result<Value>, list: object): EncodedList["parts"] {
		const { index, knownLeader, lastContactMs, filteredByAcls } = reply;
		const cached = encodedLists.get(list);
		if (
			cached?.index === index &&
			cached.knownLeader === knownLeader &&
			cached.lastContactMs === lastContactMs &&
			cached.filteredByAcls === filteredByAcls
		)
			return cached.parts;
		const parts = partsOf(replyOf(reply));
		encodedLists.set(list, { index, knownLeader, lastContactMs, filteredByAcls, parts });
		if (parts instanceof Promise) parts.catch(() => encodedLists.delete(list));
		return parts;
	}

	return {
		name: method.name,
		isRead: true,
		argument: method.argument,
		async answer(argument, call) {
			const response = await act(argument, readOptionsOf(argument, call));
			const { value } = response;
			if (!Array.isArray(value) && !(value instanceof Map)) {
				const reply = replyOf(response);
				if (method.reply.long?.is(reply) === true) return partsOf(reply);
				return (writer) => method.reply.write(writer, reply);
			}
			const parts = await encodedList(response, value);
			const [only] = parts;
			// The header and a short reply are sent together.
			return only !== undefined && parts.length === 1 ? (writer) => writer.append(only) : parts;
		},
	};
}

interface EncodedList {
	readonly index: number;
	readonly knownLeader: boolean;
	readonly lastContactMs: number;
	readonly filteredByAcls: true | undefined;
	readonly parts: readonly Uint8Array[] | Promise<readonly Uint8Array[]>;
}

/** Encodes one part of a reply in each step. */
function* allParts(encoding: Iterator<Uint8Array, Uint8Array>): Steps<readonly Uint8Array[]> {
	const parts: Uint8Array[] = [];
	for (;;) {
		const { value, done } = encoding.next();
		parts.push(value);
		if (done === true) return parts;
		yield;
	}
}

const noMeta = Object.fromEntries(Object.entries(queryMeta).map(([name, codec]) => [name, codec.zero])) as QueryMeta;

export function metaOf({
	index,
	knownLeader,
	lastContactMs,
	filteredByAcls,
}: Omit<Result<unknown>, "value">): QueryMeta {
	return {
		...noMeta,
		Index: index,
		KnownLeader: knownLeader,
		LastContact: Math.round(lastContactMs * nanosecondsPerMs),
		ResultsFilteredByACLs: filteredByAcls === true,
	};
}

export function readOptionsOf(argument: ReadArgument, { signal }: ServedCall): ReadOptions {
	const { Datacenter, Token, AllowStale, RequireConsistent, MaxStaleDuration, MinQueryIndex, MaxQueryTime, Filter } =
		argument;
	const waitMs = MaxQueryTime / nanosecondsPerMs;
	return {
		datacenter: Datacenter,
		token: Token,
		consistency: RequireConsistent ? "consistent" : AllowStale ? "stale" : "default",
		maxStaleMs: AllowStale && MaxStaleDuration > 0 ? MaxStaleDuration / nanosecondsPerMs : undefined,
		minIndex: MinQueryIndex,
		maxWaitMs: waitMs <= 0 ? waitDefaultMs : Math.min(waitMs, waitMaxMs),
		signal,
		filter: Filter === "" ? undefined : Filter,
	};
}

export function writeOptionsOf({ Datacenter, Token }: WriteArgument): WriteOptions {
	return { datacenter: Datacenter, token: Token };
}
