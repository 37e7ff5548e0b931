import type { Client, ClientOptions, ReadOptions, ReadResult, TxnClient } from "../../client/index.ts";
import { createClient, isClientError } from "../../client/index.ts";
import { DiscoError, errorCode, errorMessage } from "../../lib/errors.ts";
import type { KvPair } from "../../protocol/api/index.ts";

/**
 * How long a read waits for a change if the caller does not set a wait time. The watches of templates always set one.
 */
const waitMsDefault = 60_000;

interface EtcdPair {
	readonly key?: string;
	readonly value?: string;
	readonly create_revision?: string;
	readonly mod_revision?: string;
	readonly lease?: string;
}

interface TxnResponse {
	readonly header?: { readonly revision?: string };
	readonly responses?: readonly { readonly response_range?: { readonly kvs?: readonly EtcdPair[] } }[];
}

/** A line in the response from `/v3/watch`. */
interface WatchLine {
	readonly result?: { readonly events?: readonly unknown[]; readonly canceled?: boolean };
	readonly error?: { readonly message?: string };
}

/**
 * The keys from `key` up to, but not including, `range_end`. Without `range_end`, the range is a single key. Both are
 * in base64, because etcd's JSON gateway requires it for bytes.
 */
interface Range {
	readonly key: string;
	readonly range_end?: string;
}

/**
 * Creates a client that reads keys from etcd v3 instead of from an agent. It uses the JSON gateway of etcd 3.4 and
 * later, and implements blocking reads with etcd's watch.
 *
 * A leading slash in a key is ignored. If both `/a` and `a` exist, `/a` is used. The index of a response is etcd's
 * revision, which is read together with the keys.
 *
 * Read errors: those of the client, `ETCD_REFUSED`, `ETCD_GATEWAY_OFF`, and `SOURCE_KEYS_ONLY` for anything other than
 * keys.
 */
export function createEtcdClient(options: ClientOptions): Client {
	// The regular agent client is reused for its HTTP transport. Its API methods are replaced below.
	const httpClient = createClient(options);

	const throwUnreachable = (error: unknown): never => {
		if (!isClientError(error, "AGENT_UNREACHABLE")) throw error;
		const text = `cannot reach etcd at ${httpClient.address}: ${errorMessage(error.cause)}; is etcd running there?`;
		throw new DiscoError(error.code, text, { cause: error, retryable: true });
	};

	const postJson = async (path: string, body: unknown, signal?: AbortSignal): Promise<TxnResponse> => {
		const options = { method: "POST", path, json: body, ...(signal === undefined ? {} : { signal }) } as const;
		const response = await httpClient.request(options).catch(throwUnreachable);
		const text = response.body.toString("utf8");
		if (response.status === 200) return JSON.parse(text) as TxnResponse;
		throw statusError(httpClient.address, response.status, text);
	};

	/** Resolves when a key in the ranges is newer than the revision, or after `waitMs`. */
	async function waitForChange(ranges: readonly Range[], revision: number, waitMs: number, signal?: AbortSignal) {
		const creates = ranges.map((range) => ({ create_request: { ...range, start_revision: String(revision + 1) } }));
		const response = await httpClient
			.stream({
				method: "POST",
				path: "/v3/watch",
				body: creates.map((create) => JSON.stringify(create)).join("\n"),
				headers: { "content-type": "application/json" },
				timeoutMs: waitMs,
				signal,
			})
			.catch(throwUnreachable);

		try {
			let text = "";
			for await (const chunk of response.body) {
				text += chunk.toString("utf8");
				if (response.status !== 200) continue;

				const lines = text.split("\n");
				text = lines.pop() ?? "";
				// Any event ends the wait, because the caller reads the keys again afterwards. So does a cancellation, which
				// etcd sends if the revision was compacted.
				if (lines.some(reportsChange)) return;
			}
			if (response.status !== 200) throw statusError(httpClient.address, response.status, text.slice(0, 4000));
		} catch (error) {
			if (errorCode(error) !== "REQUEST_TIMEOUT") throw error;
		} finally {
			response.cancel();
		}
	}

	async function readPairs(
		ranges: readonly Range[],
		options: ReadOptions = {},
	): Promise<ReadResult<readonly KvPair[]>> {
		if (options.datacenter !== undefined) throw keysOnlyError(`datacenter "${options.datacenter}"`);
		const { index = 0, waitMs = waitMsDefault, signal } = options;
		if (index > 0) await waitForChange(ranges, index, waitMs, signal);

		// Read the keys with and without a leading slash in one transaction, so that they are consistent.
		const serializable = options.consistency === "stale";
		// etcd runs the `success` operations of a transaction if its conditions hold, and this one has no conditions.
		const success = ranges.map((range) => ({ request_range: { ...range, serializable } }));
		const { header, responses = [] } = await postJson("/v3/kv/txn", { success }, signal);

		const found = new Map<string, KvPair>();
		for (const { response_range: range } of responses) {
			for (const pair of range?.kvs ?? []) {
				const kvPair = toKvPair(pair);
				if (!found.has(kvPair.Key)) found.set(kvPair.Key, kvPair);
			}
		}

		const value = [...found.values()].sort((a, b) => (a.Key < b.Key ? -1 : 1));
		return { value, index: Number(header?.revision ?? 0), knownLeader: true, lastContactMs: 0 };
	}

	const kv: Client["kv"] = {
		...createUnsupportedStub<Client["kv"]>("this KV operation"),
		async get(key, options) {
			const response = await readPairs(keyRanges(key, /* isPrefix */ false), options);
			return { ...response, value: response.value[0] };
		},
		list: (prefix, options) => readPairs(keyRanges(prefix, /* isPrefix */ true), options),
	};

	const txn: TxnClient = {
		...createUnsupportedStub<TxnClient>("this kind of transaction"),
		// Supports only the read-only transactions of `keySnapshot`: a `get` requires its key to exist, and any other
		// operation requires it not to exist.
		async kv(operations) {
			const { value } = await readPairs(operations.flatMap(({ key }) => keyRanges(key, /* isPrefix */ false)));
			const present = new Set(value.map(({ Key }) => Key));
			const mismatchIndex = operations.findIndex(
				({ verb, key }) => present.has(withoutLeadingSlash(key)) !== (verb === "get"),
			);
			if (mismatchIndex < 0) return { committed: true, pairs: value };
			return { committed: false, errors: [{ OpIndex: mismatchIndex, What: "a key was created or deleted" }] };
		},
	};

	return {
		...httpClient,
		acl: createUnsupportedStub("permissions"),
		agent: createUnsupportedStub("agent information"),
		catalog: createUnsupportedStub("services and nodes"),
		health: createUnsupportedStub("services"),
		coordinate: createUnsupportedStub("coordinates"),
		event: createUnsupportedStub("events"),
		operator: createUnsupportedStub("servers"),
		preparedQuery: createUnsupportedStub("prepared queries"),
		session: createUnsupportedStub("sessions"),
		snapshot: createUnsupportedStub("snapshots"),
		status: createUnsupportedStub("cluster status"),
		kv,
		txn,
	};
}

/** Returns whether a line from the watch stream reports an event or a cancellation. Error: `ETCD_REFUSED`. */
function reportsChange(line: string): boolean {
	if (line.trim() === "") return false;
	const { result, error } = JSON.parse(line) as WatchLine;
	if (error !== undefined) {
		throw new DiscoError("ETCD_REFUSED", `etcd closed the watch: ${error.message ?? line}`, { retryable: true });
	}
	return result?.canceled === true || (result?.events ?? []).length > 0;
}

function statusError(address: string, status: number, text: string): DiscoError {
	if (status !== 404) {
		return new DiscoError("ETCD_REFUSED", `etcd at ${address}: ${status} ${text.trim()}`, { retryable: status >= 500 });
	}
	return new DiscoError(
		"ETCD_GATEWAY_OFF",
		`the JSON gateway of etcd at ${address} is disabled: etcd 3.4 requires enable-grpc-gateway: true in its configuration file; versions before 3.4 are not supported`,
	);
}

function keysOnlyError(what: string): DiscoError {
	return new DiscoError(
		"SOURCE_KEYS_ONLY",
		`the etcd source supports only keys, not ${what}; use key, ls, tree and similar functions`,
	);
}

/**
 * Returns a stand-in for a group of client methods, such as `catalog`. Every call fails, because etcd has only keys.
 */
function createUnsupportedStub<Family extends object>(what: string): Family {
	return new Proxy({} as Family, { get: () => () => Promise.reject(keysOnlyError(what)) });
}

/** Returns two ranges for a key or a prefix: one with a leading slash, and one without. */
function keyRanges(text: string, isPrefix: boolean): readonly Range[] {
	const key = withoutLeadingSlash(text);
	// In etcd, the range from `\0` to `\0` means all keys.
	if (isPrefix && key === "") return [{ key: base64("\0"), range_end: base64("\0") }];
	return [`/${key}`, key].map((variant) => {
		const bytes = Buffer.from(variant);
		return { key: base64(bytes), ...(isPrefix ? { range_end: base64(prefixEnd(bytes)) } : {}) };
	});
}

function withoutLeadingSlash(key: string): string {
	return key.replace(/^\//, "");
}

/**
 * Returns the first key after all keys with this prefix. The last byte can always be incremented, because UTF-8 never
 * contains 0xff.
 */
function prefixEnd(prefix: Buffer): Buffer {
	const end = Buffer.from(prefix);
	const last = end.length - 1;
	end[last] = (end[last] ?? 0) + 1;
	return end;
}

function base64(content: string | Buffer): string {
	return Buffer.from(content).toString("base64");
}

function toKvPair(pair: EtcdPair): KvPair {
	return {
		Key: withoutLeadingSlash(Buffer.from(pair.key ?? "", "base64").toString("utf8")),
		Value: pair.value ?? null,
		CreateIndex: Number(pair.create_revision ?? 0),
		ModifyIndex: Number(pair.mod_revision ?? 0),
		LockIndex: 0,
		Flags: 0,
	};
}
