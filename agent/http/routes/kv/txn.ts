import { type Encodable, encodeJson } from "../../../../lib/json/index.ts";
import { isReadOnlyTxn } from "../../../datacenter/index.ts";
import type {
	ReadOptions,
	ServiceRecord,
	TxnError,
	TxnOperation,
	TxnResponse,
	TxnResult,
} from "../../../endpoints/index.ts";
import { keyJson, nodeJson } from "../../../structs/index.ts";
import { jsonBody } from "../../handler/body.ts";
import { readOptions, writeOptions } from "../../handler/read-options.ts";
import { json, jsonMembers, plainText, type Reply } from "../../handler/reply.ts";
import { queryMetaFields } from "../../handler/response-headers.ts";
import type { ApiRequest, Context, Route } from "../../handler/route.ts";
import { bareCheckJson, bareServiceJson } from "../../handler/shapes.ts";
import { requireFamily } from "../families.ts";
import { operationList, parseTxn } from "./txn-operations.ts";

/** Maximum number of operations in one transaction (64 before Consul 1.13). */
const operationsMax = 128;

/**
 * `/v1/txn` runs several operations atomically. The caller passes a body limit that is at least the limit for a KV
 * value.
 */
export function txnRoutes(bodyBytesMax: number): readonly Route[] {
	return [
		{
			path: "/v1/txn",
			about: { PUT: { summary: "Run up to 128 operations atomically", query: ["modes"] } },
			bodyBytesMax,
			methods: { PUT: { permission: "guarded", calls: ["txn.run"], handle: run, body: operationList } },
		},
	];
}

async function run(request: ApiRequest, context: Context): Promise<Reply> {
	const operations = parseTxn(jsonBody(request), context.config.datacenter);
	if (operations.length > operationsMax) {
		return plainText(
			413,
			`Transaction contains too many operations (${operations.length} > ${operationsMax}); split it into several transactions`,
		);
	}

	const outcome = await requireFamily(context.endpoints, "txn").run(operations, txnOptions(request, operations));
	const headers = outcome.readOnly ? readHeaders(outcome) : {};
	const queryMeta = outcome.readOnly ? queryMetaFields(outcome, "") : {};
	// A read-only transaction without a known leader was rejected before it read anything, so it reports index 0.
	const indexOverride = outcome.readOnly && !outcome.knownLeader ? { Index: 0 } : {};

	if (outcome.errors.length > 0)
		return json({ ...errorsJson(outcome.errors), ...queryMeta, ...indexOverride }, headers, 409);
	if (!outcome.readOnly) return jsonMembers([outcome.results], encodeWriteResults, { headers });
	return json({ Results: outcome.results.map(resultJson), Errors: null, ...queryMeta }, headers);
}

/**
 * Encodes the members of the response to a write transaction. In compact output, keys are encoded directly instead of
 * through intermediate objects, which saves most of the time.
 */
function encodeWriteResults(results: readonly TxnResult[], pretty: boolean): string {
	if (pretty) return `"Results": ${encodeJson(results.map(resultJson), true, 1)},\n    "Errors": null`;

	const texts = results.map((result) =>
		result.kind === "kv" ? `{"KV":${keyJson.text(keyForResponse(result))}}` : encodeJson(resultJson(result)),
	);
	return `"Results":[${texts.join()}],"Errors":null`;
}

/** Returns the key's record, without its value unless the operation returns that. */
function keyForResponse({ record, withValue }: TxnResult & { readonly kind: "kv" }) {
	if (withValue) return record;

	// List the fields explicitly, because spreading a frozen record is slow.
	const { key, flags, lockIndex, session, createIndex, modifyIndex, secret } = record;
	const withoutValue = { key, value: null, flags, lockIndex, createIndex, modifyIndex, ...(secret && { secret }) };
	return session === undefined ? withoutValue : { ...withoutValue, session };
}

function errorsJson(errors: readonly TxnError[]): { readonly [field: string]: Encodable } {
	return { Results: null, Errors: errors.map(({ operation, what }) => ({ OpIndex: operation, What: what })) };
}

/**
 * Returns the headers of a read, except for the index, because a transaction has no single result that a client could
 * block on.
 */
function readHeaders({ knownLeader, lastContactMs }: TxnResponse): Readonly<Record<string, string>> {
	return {
		"X-Consul-Knownleader": String(knownLeader),
		"X-Consul-Lastcontact": String(Math.round(lastContactMs)),
	};
}

function resultJson(result: TxnResult): Encodable {
	switch (result.kind) {
		case "kv":
			return { KV: keyJson.shape(keyForResponse(result)) };
		case "node":
			return { Node: nodeJson.shape(result.record) };
		case "service":
			return { Service: serviceResultJson(result.record) };
		case "check":
			return { Check: bareCheckJson(result.record) };
	}
}

/** Returns the options for the transaction. The consistency parameters apply only to read-only transactions. */
function txnOptions(request: ApiRequest, operations: readonly TxnOperation[]): ReadOptions {
	return isReadOnlyTxn(operations) ? readOptions(request) : { ...nonBlockingRead, ...writeOptions(request) };
}

const nonBlockingRead = { consistency: "default", minIndex: 0, maxWaitMs: 0 } as const;

/**
 * Returns a service with its service mesh fields, even if they are empty, because Go clients expect them when they
 * compare results.
 */
function serviceResultJson(service: ServiceRecord): Encodable {
	const { CreateIndex, ModifyIndex, ...fields } = bareServiceJson(service);
	return {
		...fields,
		Proxy: { Mode: "", MeshGateway: {}, Expose: {}, ...(fields["Proxy"] as object | undefined) },
		Connect: fields["Connect"] ?? {},
		CreateIndex,
		ModifyIndex,
	};
}
