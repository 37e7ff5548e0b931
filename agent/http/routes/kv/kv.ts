import { DiscoError } from "../../../../lib/errors.ts";
import { encodeJson } from "../../../../lib/json/index.ts";
import type { KvContent, KvReadOptions, KvRecord, KvWrite } from "../../../endpoints/index.ts";
import { keyJson } from "../../../structs/index.ts";
import { badRequest } from "../../handler/failures.ts";
import { keyWriteOptions, readKeyName } from "../../handler/key-name.ts";
import { parseUint64 } from "../../handler/parameters.ts";
import { readOptions } from "../../handler/read-options.ts";
import { empty, json, jsonList, type Reply } from "../../handler/reply.ts";
import { indexHeaders } from "../../handler/response-headers.ts";
import type { ApiRequest, Context, Route } from "../../handler/route.ts";
import { recordEncoder } from "../../handler/shapes.ts";

/** Default for the maximum size of a value, in bytes. */
export const kvValueBytesMaxDefault = 512 * 1024;

/** `/v1/kv/KEY` reads, writes and deletes keys. */
export function kvRoutes(valueBytesMax: number): readonly Route[] {
	return [
		{
			path: "/v1/kv/",
			about: {
				GET: {
					summary: "Read a key, or all keys with a prefix",
					item: "key",
					query: ["blocking", "key", "raw", "recurse", "keys", "separator", "mask"],
				},
				PUT: {
					summary: "Write a key; returns false if the condition is not met",
					item: "key",
					query: ["dc", "key", "flags", "cas", "acquire", "release", "author", "note"],
					bodyType: "application/octet-stream",
				},
				DELETE: {
					summary: "Delete a key, or all keys with a prefix",
					item: "key",
					query: ["dc", "key", "recurse", "cas", "author", "note"],
				},
			},
			bodyBytesMax: valueBytesMax,
			isCacheable: true,
			methods: {
				GET: { permission: "guarded", calls: ["kv.get", "kv.list", "kv.keys"], handle: get },
				PUT: { permission: "guarded", calls: ["kv.write"], handle: putUnmarked },
				DELETE: { permission: "guarded", calls: ["kv.write"], handle: remove },
			},
		},
		{
			// The mark has its own path, because Consul and older agents would ignore a parameter, and store a plain value.
			path: "/v1/disco/kv-secret/",
			about: {
				PUT: {
					summary: "Write a key, and mark it as a secret; returns false if the condition is not met",
					item: "key",
					query: ["dc", "key", "plain", "flags", "cas", "acquire", "release", "author", "note"],
					bodyType: "application/octet-stream",
				},
			},
			bodyBytesMax: valueBytesMax,
			methods: { PUT: { permission: "guarded", calls: ["kv.write"], handle: putMarked } },
		},
	];
}

const encodeRecord = recordEncoder(keyJson);
const recordKey = (record: KvRecord) => record.key;
const encodeKey = (name: string) => encodeJson(name);

/**
 * Headers for `?raw`. A value can contain anything, including scripts, so browsers must not render it as a page. Consul
 * sends the same two headers.
 */
const rawHeaders = { "X-Content-Type-Options": "nosniff", "Content-Security-Policy": "sandbox" };

function get(request: ApiRequest, context: Context): Promise<Reply> {
	// `keys` takes precedence over `recurse`, and `recurse` over `raw`.
	if (request.query.has("keys")) return getKeys(request, context);
	if (request.query.has("recurse")) return getList(request, context);
	return getOne(request, context);
}

/** `?mask` does not apply to `?raw`, whose response could not say that the value is left out. */
function valueOptions(request: ApiRequest): KvReadOptions {
	const options = readOptions(request);
	return request.query.has("mask") && !request.query.has("raw") ? { ...options, masksSecrets: true } : options;
}

async function getOne(request: ApiRequest, context: Context): Promise<Reply> {
	const read = valueOptions(request);
	const key = readKeyName(request, context);
	if (key === "") throw badRequest("Missing key name");

	const result = await context.endpoints.kv.get(key, read);
	const headers = indexHeaders(result);
	const record = result.value;
	if (record === undefined) return empty(404, headers);

	if (request.query.has("raw")) {
		return {
			status: 200,
			headers: { ...headers, ...rawHeaders },
			body: { kind: "bytes", bytes: record.value, contentType: "text/plain" },
		};
	}

	// The reply has no `shared` option, so its encoded bytes are not cached. For a single key, looking them up would cost
	// as much as encoding them again, and would use memory too.
	return jsonList([record], encodeRecord, { headers, getKey: recordKey });
}

async function getList(request: ApiRequest, context: Context): Promise<Reply> {
	const result = await context.endpoints.kv.list(readKeyName(request, context), valueOptions(request));
	const headers = indexHeaders(result);

	const { value } = result;
	if (value.length === 0) return empty(404, headers);
	return jsonList(value, encodeRecord, { headers, getKey: recordKey, shared: { source: value, view: "kv" } });
}

async function getKeys(request: ApiRequest, context: Context): Promise<Reply> {
	const { query } = request;
	const prefix = readKeyName(request, context);
	// Consul also accepts the misspelling `seperator`.
	const separator = query.first("separator") || query.first("seperator") || "";

	const result = await context.endpoints.kv.keys(prefix, separator, readOptions(request));
	const headers = indexHeaders(result);
	const { value } = result;
	// As in Consul, an unknown prefix returns 404, but an empty store returns an empty list.
	if (value.length === 0 && prefix !== "") return empty(404, headers);
	return jsonList(value, encodeKey, { headers, getKey: (name) => name, shared: { source: value, view: "keys" } });
}

function putUnmarked(request: ApiRequest, context: Context): Promise<Reply> {
	if (request.query.has("secret") && !context.config.compat)
		throw badRequest("to mark a key as a secret, write it to /v1/disco/kv-secret/KEY; nothing was written");
	return put(request, context, undefined);
}

function putMarked(request: ApiRequest, context: Context): Promise<Reply> {
	const plain = request.query.first("plain");
	if (plain !== undefined && plain !== "" && plain !== "true") throw badRequest("plain takes no value");
	return put(request, context, plain === undefined);
}

async function put(request: ApiRequest, context: Context, secret: boolean | undefined): Promise<Reply> {
	const { query } = request;
	// Read parameters have no effect on a write, but Consul rejects invalid ones, so parse them just for validation.
	readOptions(request);
	rejectConflicts(request, ["acquire", "cas", "release"]);

	const key = readKeyName(request, context);
	if (key === "") throw badRequest("Missing key name");
	const flags = query.has("flags") ? parseUint64(query.first("flags") ?? "", "flags") : 0n;

	const written = await context.endpoints.kv.write(
		parsePutOperation(request, { key, value: request.body, flags, ...(secret !== undefined && { secret }) }),
		keyWriteOptions(request, context),
	);
	return json(written);
}

function parsePutOperation(request: ApiRequest, content: KvContent): KvWrite {
	const { query } = request;
	if (query.has("cas"))
		return { operation: "cas", ...content, index: Number(parseUint64(query.first("cas") ?? "", "cas")) };
	if (query.has("acquire")) return { operation: "lock", ...content, session: requiredSession(request, "acquire") };
	if (query.has("release")) return { operation: "unlock", ...content, session: requiredSession(request, "release") };
	return { operation: "set", ...content };
}

function requiredSession({ query }: ApiRequest, parameter: "acquire" | "release"): string {
	const session = query.first(parameter) ?? "";
	if (session === "") throw new DiscoError("SESSION_MISSING", "raft apply failed: missing session");
	return session;
}

async function remove(request: ApiRequest, context: Context): Promise<Reply> {
	const { query } = request;
	// As in `put`, this only validates the read parameters.
	readOptions(request);
	rejectConflicts(request, ["cas", "recurse"]);

	const key = readKeyName(request, context);
	if (key === "" && !query.has("recurse")) throw badRequest("Missing key name");

	return json(await context.endpoints.kv.write(parseDeleteOperation(request, key), keyWriteOptions(request, context)));
}

function parseDeleteOperation({ query }: ApiRequest, key: string): KvWrite {
	if (query.has("recurse")) return { operation: "delete-tree", prefix: key };
	if (query.has("cas")) {
		return { operation: "delete-cas", key, index: Number(parseUint64(query.first("cas") ?? "", "cas")) };
	}
	return { operation: "delete", key };
}

/** Rejects a request that has more than one of these parameters. */
function rejectConflicts({ query }: ApiRequest, names: readonly string[]): void {
	const present = names.filter((name) => query.has(name));
	if (present.length < 2) return;
	const listed = present.map((name) => `${name}=${query.first(name) ?? ""}`).join("&");
	throw badRequest(`Conflicting flags: ${listed}; specify only one of ${names.join(", ")}`);
}
