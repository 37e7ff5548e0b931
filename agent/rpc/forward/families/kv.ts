import { flatMapInSteps } from "../../../../lib/async/steps.ts";
import { DiscoError } from "../../../../lib/errors.ts";
import type { Endpoints, KvEndpoints } from "../../../endpoints/index.ts";
import type { KvWrite } from "../../../state/index.ts";
import { type KvEntry, keyMsgpack, toKvRecord } from "../../../structs/index.ts";
import { methods } from "../../wire/methods.ts";
import type { ServedMethod } from "../../wire/rpc.ts";
import { bindHandler } from "../../wire/rpc.ts";
import { isUnknownMethod } from "../../wire/unknown-method.ts";
import { type Caller, sendRead, sendWrite, servedRead, toWriteOptions } from "../caller.ts";
import { discoKvClient, discoKvServed, explainUnknownMethod, originFields, originOptions } from "./kv-disco.ts";

const noBytes = new Uint8Array();
/**
 * The operations whose reply says whether their condition was met. For all other operations, Consul replies false even
 * on success, so their reply is ignored.
 */
const conditionalOperations: ReadonlySet<string> = new Set(["cas", "delete-cas", "lock", "unlock"]);

/** Returns KV endpoints that send each call to a server. An empty `cacheKey` enables the reply cache for a read. */
export function kvClient(caller: Caller): KvEndpoints {
	return {
		async write(write, options) {
			const { operation: Op } = write;
			const fields = { Op, DirEnt: writeToWire(write), ...originFields(options) };
			const reply = await ("value" in write && write.secret !== undefined
				? sendWrite(caller, methods.kvApplyMark, fields, options).catch(explainMissingSecrets)
				: sendWrite(caller, methods.kvApply, fields, options));
			return conditionalOperations.has(Op) ? reply : true;
		},
		get: (key, options) =>
			sendRead(caller, methods.kvGet, {
				fields: { Key: key, MaskSecrets: options.masksSecrets === true },
				options,
				extract: ({ Entries }) => {
					const [entry] = Entries ?? [];
					return entry === undefined ? undefined : toKvRecord(entry);
				},
			}),
		list: (prefix, options) =>
			sendRead(caller, methods.kvList, {
				cacheKey: "",
				fields: { Key: prefix, MaskSecrets: options.masksSecrets === true },
				options,
				extractInSteps: ({ Entries }) => flatMapInSteps(Entries ?? [], (entry) => [toKvRecord(entry)]),
			}),
		keys: (prefix, separator, options) =>
			sendRead(caller, methods.kvListKeys, {
				cacheKey: "",
				// `Seperator` is how Consul spells this field.
				fields: { Prefix: prefix, Seperator: separator },
				options,
				extract: ({ Keys }) => Keys ?? [],
			}),
		...discoKvClient(caller),
		history: (key, options) =>
			sendRead(caller, methods.kvHistory, {
				fields: { Key: key },
				options,
				extract: ({ Revisions }) =>
					(Revisions ?? []).map(({ Key, Index, Value, Flags, TimeMs, Author, Note, Secret }) => ({
						key: Key,
						index: Index,
						...(Value === null ? {} : { value: Value }),
						flags: Flags,
						timeMs: TimeMs,
						author: Author,
						...(Note === "" ? {} : { note: Note }),
						...(Secret ? { secret: Secret } : {}),
					})),
			}),
		historyKeys: (prefix, options) =>
			sendRead(caller, methods.kvHistoryKeys, {
				fields: { Key: prefix },
				options,
				extract: ({ Keys }) => Keys ?? [],
			}).catch(explainUnknownMethod),
		unreadable: (options) =>
			sendRead(caller, methods.kvUnreadable, { fields: {}, options, extract: ({ Keys }) => Keys ?? [] }),
		async keepHistory(rules, options) {
			const Rules = rules.map(({ prefix, revisionsMax }) => ({ Prefix: prefix, RevisionsMax: revisionsMax }));
			await sendWrite(caller, methods.keepKvHistory, { Rules }, options);
		},
	};
}

function explainMissingSecrets(error: unknown): never {
	if (!isUnknownMethod(error)) throw error;
	const text = "the servers run Consul or an older disco, which have no secret keys";
	throw new DiscoError("KV_SECRET_REFUSED", text, { cause: error });
}

/** Returns the RPC methods that receive the calls of `kvClient` on a server. */
export function kvServed({ kv }: Endpoints): ServedMethod[] {
	const servedWrite = (method: typeof methods.kvApply) =>
		bindHandler(method, async (argument) => {
			const { Op, DirEnt } = argument;
			const mark = method === methods.kvApplyMark ? { secret: DirEnt.secret === true } : undefined;
			const options = { ...toWriteOptions(argument), ...originOptions(argument) };
			const written = await kv.write({ ...writeFromWire(Op, DirEnt), ...mark }, options);
			return conditionalOperations.has(Op) && written;
		});

	return [
		servedWrite(methods.kvApply),
		servedWrite(methods.kvApplyMark),
		servedRead(
			methods.kvGet,
			({ Key, MaskSecrets }, options) => kv.get(Key, MaskSecrets ? { ...options, masksSecrets: true } : options),
			(record) => ({ Entries: record === undefined ? null : [record] }),
		),
		servedRead(
			methods.kvList,
			({ Key, MaskSecrets }, options) => kv.list(Key, MaskSecrets ? { ...options, masksSecrets: true } : options),
			(records) => ({ Entries: records.length === 0 ? null : records }),
		),
		servedRead(
			methods.kvListKeys,
			({ Prefix, Seperator }, options) => kv.keys(Prefix, Seperator, options),
			(keys) => ({ Keys: keys.length === 0 ? null : keys }),
		),
		...discoKvServed(kv),
		...historyServed(kv),
		...unreadableServed(kv),
	];
}

function unreadableServed({ unreadable }: KvEndpoints): ServedMethod[] {
	if (unreadable === undefined) return [];
	return [
		servedRead(
			methods.kvUnreadable,
			(_, options) => unreadable(options),
			(keys) => ({ Keys: keys }),
		),
	];
}

function historyServed({ history, historyKeys, keepHistory }: KvEndpoints): ServedMethod[] {
	if (history === undefined || historyKeys === undefined || keepHistory === undefined) return [];
	return [
		servedRead(
			methods.kvHistory,
			({ Key }, options) => history(Key, options),
			(revisions) => ({
				Revisions: revisions.map(({ key, index, value, flags, timeMs, author, note = "", secret = false }) => ({
					Key: key,
					Index: index,
					Value: value ?? null,
					Flags: flags,
					TimeMs: timeMs,
					Author: author,
					Note: note,
					Secret: secret,
				})),
			}),
		),
		servedRead(
			methods.kvHistoryKeys,
			({ Key }, options) => historyKeys(Key, options),
			(keys) => ({ Keys: keys }),
		),
		bindHandler(methods.keepKvHistory, async (argument) => {
			const rules = (argument.Rules ?? []).map(({ Prefix, RevisionsMax }) => ({
				prefix: Prefix,
				revisionsMax: RevisionsMax,
			}));
			await keepHistory(rules, toWriteOptions(argument));
			return {};
		}),
	];
}

/** Converts a write to the entry that Consul's request carries. A `delete-tree` sends its prefix as the key. */
function writeToWire(write: KvWrite): KvEntry {
	return {
		...keyMsgpack.zero,
		key: write.operation === "delete-tree" ? write.prefix : write.key,
		...("value" in write ? { value: write.value, flags: write.flags } : {}),
		...("value" in write && write.secret ? { secret: true } : {}),
		...("index" in write ? { modifyIndex: write.index } : {}),
		...("session" in write ? { session: write.session } : {}),
	};
}

function writeFromWire(operation: string, entry: KvEntry): KvWrite {
	const { key, flags, session = "", modifyIndex: index } = entry;
	// The value is a view into the connection's buffer, so copy it before the state store keeps it.
	const copyValue = () => (entry.value ?? noBytes).slice();
	if (key === "" && operation !== "delete-tree") throw new DiscoError("KV_KEY_EMPTY", "Must provide key");

	switch (operation) {
		case "set":
			return { operation, key, value: copyValue(), flags };
		case "cas":
			return { operation, key, value: copyValue(), flags, index };
		case "lock":
		case "unlock":
			return { operation, key, value: copyValue(), flags, session };
		case "delete":
			return { operation, key };
		case "delete-cas":
			return { operation, key, index };
		case "delete-tree":
			return { operation, prefix: key };
		default:
			throw new DiscoError("KV_OPERATION_UNKNOWN", `Invalid KVS operation '${operation}'`);
	}
}
