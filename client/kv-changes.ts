import type { KvChanges, KvCheck, KvPage, KvPair, KvSyntaxError } from "../protocol/api/index.ts";
import { parseWithFlags } from "./flags-json.ts";
import { callOptions, type ReadOptions, type ReadResult, readResponse, toReadResult } from "./http/read.ts";
import type { CallOptions, QueryValue, Requester } from "./http/request.ts";
import { type KvOriginOptions, originQuery } from "./kv.ts";
import { kvPath } from "./kv-path.ts";

export interface KvChangeOptions extends CallOptions, KvOriginOptions {
	/** If true, the call returns what would change, without changing anything. */
	readonly dry?: boolean;
}

export interface KvCopyOptions extends KvChangeOptions {
	/** Copies all keys that start with `from`. This is implied if `from` ends in `/`. */
	readonly recurse?: boolean;
	/** Deletes the source keys after copying them. */
	readonly move?: boolean;
	/** Overwrites existing keys. Without it, the call fails with status 409 if a key exists with a different value. */
	readonly overwrite?: boolean;
}

export interface KvPageOptions extends ReadOptions {
	/** Finds keys at any depth whose name contains all of these words. */
	readonly search?: string;
	/** Searches the values, too. */
	readonly values?: boolean;
	/** The `Next` value of the previous page. */
	readonly after?: string;
	/** The page size: at most 1,000, which is also the default. */
	readonly limit?: number;
}

type ImportedPair = Pick<KvPair, "Key" | "Value" | "Flags" | "Secret">;

/** disco only: paginated key listings, and atomic changes to several keys. */
export interface KvChangesClient {
	/** Lists the keys and directories directly below a prefix, or searches all keys below it. */
	page(prefix: string, options?: KvPageOptions): Promise<ReadResult<KvPage>>;
	/** Copies a key, or everything below a prefix, including the flags. */
	copy(from: string, to: string, options?: KvCopyOptions): Promise<KvChanges>;
	/**
	 * Writes entries in the form that `list` returns, optionally adding a prefix to their keys. An entry with `Secret`
	 * becomes a secret.
	 */
	import(
		entries: readonly ImportedPair[],
		options?: KvChangeOptions & { readonly prefix?: string; readonly overwrite?: boolean },
	): Promise<KvChanges>;
	/** Deletes keys. A name that ends in `/` includes everything below it. */
	deleteAll(names: readonly string[], options?: KvChangeOptions): Promise<KvChanges>;
	/** Restores all keys that were written at an index to their previous state. */
	undo(index: number, options?: KvChangeOptions): Promise<KvChanges>;
	/** Restores the value that a key got at an index, also that of a secret, if the key's `ModifyIndex` is `cas`. */
	rollback(key: string, index: number, options: KvChangeOptions & { readonly cas: number }): Promise<KvChanges>;
	/** Checks a value for syntax errors. Nothing is written. */
	check(
		value: string | Uint8Array,
		as: "json" | "yaml" | "hcl" | "toml",
		options?: CallOptions,
	): Promise<readonly KvSyntaxError[]>;
}

/** Encodes an entry as JSON by hand, because `JSON.stringify` does not support bigint flags. */
function encodeEntry({ Key, Value, Flags, Secret }: ImportedPair): string {
	// A masked secret keeps its null, which the agent rejects.
	const content = Secret ? `${JSON.stringify(Value)},"secret":true` : JSON.stringify(Value ?? "");
	return `{"key":${JSON.stringify(Key)},"flags":${Flags},"value":${content}}`;
}

export function createKvChangesClient(requester: Requester): KvChangesClient {
	/** Sends a request that changes several keys, and returns the keys that it affected. */
	async function sendChange(
		path: string,
		options: KvChangeOptions,
		request: { readonly body?: string; readonly query?: Readonly<Record<string, QueryValue>> },
	): Promise<KvChanges> {
		const query = { ...request.query, dry: options.dry, ...originQuery(options) };
		const response = await requester.call({ method: "PUT", path, ...callOptions(options), ...request, query });
		return JSON.parse(response.body.toString("utf8")) as KvChanges;
	}

	return {
		async page(prefix, options = {}) {
			const { search, values, after, limit } = options;
			const path = kvPath(prefix, "disco/keys");
			const response = await readResponse(requester, path, options, { search, values, after, limit });
			return toReadResult(response, parseWithFlags<KvPage>(response.body.toString("utf8"), path));
		},
		copy: (from, to, options = {}) =>
			sendChange(kvPath(from, "disco/kv-copy"), options, {
				query: { to, recurse: options.recurse, move: options.move, overwrite: options.overwrite },
			}),
		import(entries, options = {}) {
			const endpoint = entries.some(({ Secret }) => Secret) ? "disco/kv-import-secrets" : "disco/kv-import";
			return sendChange(kvPath(options.prefix ?? "", endpoint), options, {
				query: { overwrite: options.overwrite },
				body: `[${entries.map(encodeEntry).join(",")}]`,
			});
		},
		deleteAll: (names, options = {}) => sendChange("/v1/disco/kv-delete", options, { body: JSON.stringify(names) }),
		async check(value, as, options = {}) {
			const request = { method: "PUT", path: "/v1/disco/kv-check", query: { as }, body: value, isRead: true };
			const response = await requester.call({ ...request, ...callOptions(options) });
			return (JSON.parse(response.body.toString("utf8")) as KvCheck).Errors;
		},
		undo: (index, options = {}) => sendChange("/v1/disco/kv-undo", options, { query: { index } }),
		rollback: (key, index, options) =>
			sendChange(kvPath(key, "disco/kv-rollback"), options, { query: { index, cas: options.cas } }),
	};
}
