import { DiscoError } from "../lib/errors.ts";
import type { KvPair, KvRevision } from "../protocol/api/index.ts";
import { isHttpStatus } from "./errors.ts";
import { parseWithFlags } from "./flags-json.ts";
import {
	callOptions,
	type ReadOptions,
	type ReadResult,
	read,
	readOptional,
	readResponse,
	toReadResult,
} from "./http/read.ts";
import type { CallOptions, QueryValue, Requester } from "./http/request.ts";
import { cleanKey, kvPath } from "./kv-path.ts";

/** disco only: records in the key's history who changed it, and why. */
export interface KvOriginOptions {
	/** The reason for the change. */
	readonly note?: string | undefined;
	/** Name of the author. With access control, the description of the token is stored instead. */
	readonly author?: string;
}

export interface KvPutOptions extends CallOptions, KvOriginOptions {
	/** An application-defined number from 0 to 2^64-1, which is stored with the key. */
	readonly flags?: number | bigint;
	/** Writes only if the key still has this `ModifyIndex`. With 0, writes only if the key does not exist. */
	readonly cas?: number;
	/** Locks the key for the session with this ID. */
	readonly acquire?: string;
	/** Releases the lock that the session with this ID holds on the key. */
	readonly release?: string;
	/**
	 * disco only: true marks the key as a secret, which the servers store encrypted, and false removes the mark. Without
	 * this option, the mark stays as it is.
	 */
	readonly secret?: boolean;
}

export interface KvReadOptions extends ReadOptions {
	/** disco only: returns secrets without their values, even if they cannot be decrypted. */
	readonly mask?: boolean;
}

export interface KvDeleteOptions extends CallOptions, KvOriginOptions {
	/** Deletes all keys that start with this one. */
	readonly recurse?: boolean;
	/** Deletes the key only if it still has this `ModifyIndex`. */
	readonly cas?: number;
}

/** `/v1/kv`: keys and values. Pass keys as they are; the client URL-encodes them. */
export interface KvClient {
	/** Returns an entry, or undefined if the key does not exist. */
	get(key: string, options?: KvReadOptions): Promise<ReadResult<KvPair | undefined>>;
	/** Returns the value as bytes, or undefined if the key does not exist. */
	raw(key: string, options?: ReadOptions): Promise<ReadResult<Buffer | undefined>>;
	/** Lists all entries whose keys start with `prefix`, sorted by key. */
	list(prefix: string, options?: KvReadOptions): Promise<ReadResult<readonly KvPair[]>>;
	/**
	 * Lists only the keys. With `separator`, each key is cut off after the first separator that follows the prefix, like
	 * a directory listing.
	 */
	keys(prefix: string, options?: ReadOptions & { readonly separator?: string }): Promise<ReadResult<readonly string[]>>;
	/** disco only: lists previous values, oldest first, if the agent keeps the history of this key (`kv_history`). */
	history(key: string, options?: ReadOptions): Promise<ReadResult<readonly KvRevision[]>>;
	/** disco only: lists the keys below a prefix that have a history, including deleted ones. */
	historyKeys(prefix: string, options?: ReadOptions): Promise<ReadResult<readonly string[]>>;
	/**
	 * Writes a key. Returns false if the condition (`cas`, `acquire` or `release`) was not met. Errors: `KV_KEY_EMPTY`,
	 * and `NOT_SUPPORTED` if the agent has no secret keys.
	 */
	put(key: string, value: string | Uint8Array, options?: KvPutOptions): Promise<boolean>;
	/** Deletes a key. Returns false only if `cas` was not met. */
	delete(key: string, options?: KvDeleteOptions): Promise<boolean>;
}

export function createKvClient(requester: Requester): KvClient {
	const readPairs = (prefix: string, query: Readonly<Record<string, QueryValue>>, options?: KvReadOptions) =>
		readOptional<readonly KvPair[]>(requester, kvPath(prefix), options, { ...query, mask: options?.mask }, (text) =>
			parseWithFlags<readonly KvPair[]>(text, kvPath(prefix)),
		);

	return {
		async get(key, options) {
			const response = await readPairs(requireKey(key), {}, options);
			return { ...response, value: response.value?.[0] };
		},
		async raw(key, options = {}) {
			const response = await readResponse(requester, kvPath(requireKey(key)), options, { raw: true }, 404);
			return toReadResult(response, response.status === 404 ? undefined : response.body);
		},
		async list(prefix, options) {
			const response = await readPairs(prefix, { recurse: true }, options);
			return { ...response, value: response.value ?? [] };
		},
		async keys(prefix, options = {}) {
			const response = await readOptional<readonly string[] | null>(requester, kvPath(prefix), options, {
				keys: true,
				separator: options.separator,
			});
			return { ...response, value: response.value ?? [] };
		},
		async history(key, options = {}) {
			const path = kvPath(requireKey(key), "kv-history");
			const response = await readResponse(requester, path, options);
			return toReadResult(response, parseWithFlags<readonly KvRevision[]>(response.body.toString("utf8"), path));
		},
		historyKeys: async (prefix, options = {}) => read(requester, kvPath(prefix, "disco/kv-history-keys"), options),
		async put(key, value, options = {}) {
			const { flags, cas, acquire, release, secret } = options;
			const query = { flags, cas, acquire, release, ...originQuery(options) };
			if (secret === undefined)
				return writeKey(requester, "PUT", kvPath(requireKey(key)), options, { body: value, query });

			const path = kvPath(requireKey(key), "disco/kv-secret");
			return writeKey(requester, "PUT", path, options, { body: value, query: { ...query, plain: !secret } }).catch(
				explainMissingSecrets,
			);
		},
		delete: async (key, options = {}) =>
			writeKey(requester, "DELETE", kvPath(options.recurse === true ? key : requireKey(key)), options, {
				query: { recurse: options.recurse, cas: options.cas, ...originQuery(options) },
			}),
	};
}

function explainMissingSecrets(error: unknown): never {
	if (!isHttpStatus(error, 404)) throw error;
	const text = "the agent runs Consul or an older disco, which have no secret keys";
	throw new DiscoError("NOT_SUPPORTED", text, { cause: error });
}

/** Returns the query parameters that record who changed a key, and why. */
export function originQuery({ note, author }: KvOriginOptions): Readonly<Record<string, QueryValue>> {
	return { note, author };
}

/** Returns the value of an entry as bytes. The entry itself holds it in base64. */
export function kvBytes(pair: KvPair): Buffer {
	return Buffer.from(pair.Value ?? "", "base64");
}

/** Returns the value of an entry as text. */
export function kvText(pair: KvPair): string {
	return kvBytes(pair).toString("utf8");
}

/** Writes or deletes a key. Returns false if the agent reports that the request's condition was not met. */
async function writeKey(
	requester: Requester,
	method: "PUT" | "DELETE",
	path: string,
	options: CallOptions,
	request: { readonly body?: string | Uint8Array; readonly query: Readonly<Record<string, QueryValue>> },
): Promise<boolean> {
	const response = await requester.call({ method, path, ...callOptions(options), ...request });
	return response.body.toString("utf8").trim() === "true";
}

function requireKey(key: string): string {
	if (cleanKey(key) === "")
		throw new DiscoError("KV_KEY_EMPTY", "KV key is empty; specify a path such as service/api/prod");
	return key;
}
