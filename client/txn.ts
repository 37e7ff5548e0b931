import type {
	CheckDefinition,
	CheckStatus,
	HealthCheck,
	KvPair,
	NodeRecord,
	ServiceRecord,
} from "../protocol/api/index.ts";
import { statusError } from "./errors.ts";
import { parseWithFlags } from "./flags-json.ts";
import type { Answer } from "./http/exchange.ts";
import { callOptions, parseJson, type ReadOptions, type ReadResult, toReadResult } from "./http/read.ts";
import { type CallOptions, type Requester, type RequestOptions, v1 } from "./http/request.ts";
import { cleanKey } from "./kv-path.ts";

/** An operation on a key. The verbs are those of Consul's transaction API. `value` is the plain value, not base64. */
export interface TxnKvOperation {
	readonly verb:
		| "set"
		| "cas"
		| "lock"
		| "unlock"
		| "get"
		| "get-tree"
		| "check-index"
		| "check-session"
		| "check-not-exists"
		| "delete"
		| "delete-tree"
		| "delete-cas";
	readonly key: string;
	readonly value?: string | Uint8Array;
	readonly flags?: number | bigint;
	/** The `ModifyIndex` that the key must have, for `cas`, `check-index` and `delete-cas`. */
	readonly index?: number;
	/** The session ID for `lock`, `unlock` and `check-session`. */
	readonly session?: string;
}

/** `cas` and `delete-cas` succeed only if the record still has the given `ModifyIndex`. */
export type TxnCatalogVerb = "set" | "cas" | "get" | "delete" | "delete-cas";

export interface TxnNodeOperation {
	readonly verb: TxnCatalogVerb;
	readonly node: Partial<NodeRecord> & { readonly Node: string };
}

export interface TxnServiceOperation {
	readonly verb: TxnCatalogVerb;
	/** The name of the service's node. */
	readonly node: string;
	readonly service: Partial<ServiceRecord>;
}

export interface TxnCheckOperation {
	readonly verb: TxnCatalogVerb;
	readonly check: Partial<Omit<HealthCheck, "Definition" | "Status">> & {
		readonly Node: string;
		readonly Status?: CheckStatus;
		readonly Definition?: CheckDefinition;
	};
}

/** An operation in a transaction, either on a key or on a catalog record. */
export type TxnOperation =
	| { readonly kv: TxnKvOperation }
	| { readonly node: TxnNodeOperation }
	| { readonly service: TxnServiceOperation }
	| { readonly check: TxnCheckOperation };

/**
 * The record that results from an operation, in one of these fields. Deletes and successful `check-...` verbs return no
 * record.
 */
export interface TxnRecord {
	readonly KV?: KvPair;
	readonly Node?: NodeRecord;
	readonly Service?: ServiceRecord;
	readonly Check?: HealthCheck;
}

/** The result of a transaction that was rolled back because of these errors. */
export interface TxnRefusal {
	readonly committed: false;
	/** `OpIndex` is the zero-based index of the operation. */
	readonly errors: readonly { readonly OpIndex: number; readonly What: string }[];
}

/** The result of a transaction that has only operations on keys. */
export type TxnResult = { readonly committed: true; readonly pairs: readonly KvPair[] } | TxnRefusal;

/** The result of a transaction that may also have operations on nodes, services and checks. */
export type TxnMixedResult = { readonly committed: true; readonly records: readonly TxnRecord[] } | TxnRefusal;

/** `/v1/txn`: up to 64 operations that succeed or fail together. */
export interface TxnClient {
	/** Runs operations on keys. */
	kv(operations: readonly TxnKvOperation[], options?: CallOptions): Promise<TxnResult>;
	/** Reads keys. The whole call fails if any key does not exist. With `stale`, any server can respond. */
	get(
		keys: readonly string[],
		options?: CallOptions & Pick<ReadOptions, "consistency">,
	): Promise<ReadResult<TxnResult>>;
	/** Runs operations on keys, nodes, services and checks. */
	apply(operations: readonly TxnOperation[], options?: CallOptions): Promise<TxnMixedResult>;
}

export function createTxnClient(requester: Requester): TxnClient {
	const path = v1("txn");

	async function send(operations: readonly TxnOperation[], options: Partial<RequestOptions>): Promise<Answer> {
		const response = await requester.request({
			method: "PUT",
			path,
			body: `[${operations.map(serializeOperation).join(",")}]`,
			headers: { "content-type": "application/json" },
			...options,
		});
		// Status 409 means that the transaction was rolled back, which is a result rather than an error.
		if (response.status !== 200 && response.status !== 409) throw statusError(requester.address, "PUT", path, response);
		return response;
	}

	function parseOutcome({ status, body }: Answer): TxnMixedResult {
		const text = body.toString("utf8");
		if (status === 409) {
			return { committed: false, errors: parseJson<{ readonly Errors: TxnRefusal["errors"] }>(text, path).Errors };
		}

		const { Results } = parseWithFlags<{ readonly Results: readonly TxnRecord[] | null }>(text, path);
		return { committed: true, records: Results ?? [] };
	}

	return {
		apply: async (operations, options = {}) => parseOutcome(await send(operations, callOptions(options))),
		async kv(operations, options = {}) {
			const records = operations.map((kv) => ({ kv }));
			return toKvResult(parseOutcome(await send(records, callOptions(options))));
		},
		async get(keys, options = {}) {
			const { consistency } = options;
			const response = await send(
				keys.map((key) => ({ kv: { verb: "get", key } })),
				{
					...callOptions(options),
					query: { stale: consistency === "stale", consistent: consistency === "consistent" },
					isRead: true,
				},
			);
			return toReadResult(response, toKvResult(parseOutcome(response)));
		},
	};
}

function toKvResult(outcome: TxnMixedResult): TxnResult {
	return outcome.committed ? { committed: true, pairs: outcome.records.flatMap(({ KV }) => KV ?? []) } : outcome;
}

function serializeOperation(operation: TxnOperation): string {
	if ("kv" in operation) return serializeKvOperation(operation.kv);
	if ("node" in operation) return JSON.stringify({ Node: { Verb: operation.node.verb, Node: operation.node.node } });
	if ("check" in operation) {
		return JSON.stringify({ Check: { Verb: operation.check.verb, Check: operation.check.check } });
	}

	const { verb, node, service } = operation.service;
	return JSON.stringify({ Service: { Verb: verb, Node: node, Service: service } });
}

/**
 * Serializes a KV operation. `Flags` is spliced into the JSON by hand, because `JSON.stringify` does not support
 * bigints.
 */
function serializeKvOperation(operation: TxnKvOperation): string {
	const fields = {
		Verb: operation.verb,
		Key: cleanKey(operation.key),
		Value: operation.value === undefined ? undefined : Buffer.from(operation.value).toString("base64"),
		Index: operation.index,
		Session: operation.session,
	};

	// The closing brace of `json` is cut off below, so that `flags` can be appended.
	const json = JSON.stringify(fields);
	const flags = operation.flags === undefined ? "" : `,"Flags":${operation.flags}`;
	return `{"KV":${json.slice(0, -1)}${flags}}}`;
}
