import { DiscoError } from "../../../../lib/errors.ts";
import { bodyLimits, decodeBody, listOf, text } from "../../../../lib/json/index.ts";
import type { KvChanges } from "../../../../protocol/api/index.ts";
import { readExport } from "../../../../protocol/kv-export.ts";
import type { KvChange, KvPreview } from "../../../endpoints/index.ts";
import { jsonBody } from "../../handler/body.ts";
import { badRequest } from "../../handler/failures.ts";
import { keyWriteOptions, readKeyName, validateKey } from "../../handler/key-name.ts";
import { json, type Reply } from "../../handler/reply.ts";
import { filteredByAclsHeader } from "../../handler/response-headers.ts";
import type { ApiRequest, Context, Route } from "../../handler/route.ts";
import { parseLargeBody } from "../../wire/large-body.ts";
import { requireKvMethod } from "../families.ts";

const namesBody = listOf(text);

/** `/v1/disco/kv-...` changes several keys atomically: either all changes are applied at one index, or none is. */
export function discoKvChangeRoutes(valueBytesMax: number): readonly Route[] {
	const commonParameters = ["dc", "dry", "preview", "author", "note"] as const;
	const importRoute = (path: string, summary: string): Route => ({
		path,
		about: {
			PUT: { summary, item: "prefix", query: ["overwrite", "key", ...commonParameters], bodyType: "application/json" },
		},
		methods: { PUT: changeOperation((request, context) => parseImport(request, context, valueBytesMax)) },
	});

	return [
		{
			path: "/v1/disco/kv-copy/",
			about: {
				PUT: {
					summary: "Copy or move a key, or everything under a prefix",
					item: "key",
					query: ["to", "recurse", "move", "overwrite", "key", ...commonParameters],
				},
			},
			methods: { PUT: changeOperation(parseCopy) },
		},
		importRoute(
			"/v1/disco/kv-import/",
			"Import keys in the format of kv export or the KV API, adding a prefix to their names",
		),
		importRoute(
			"/v1/disco/kv-import-secrets/",
			"Like kv-import, but unknown to older agents, which would ignore the mark of a secret",
		),
		{
			path: "/v1/disco/kv-delete",
			about: { PUT: { summary: "Delete keys, and prefixes with everything under them", query: commonParameters } },
			methods: { PUT: { ...changeOperation(parseDelete), body: namesBody } },
		},
		{
			path: "/v1/disco/kv-undo",
			about: {
				PUT: {
					summary: "Undo the changes to all keys that were written at an index",
					query: ["index", ...commonParameters],
				},
			},
			methods: { PUT: changeOperation(parseUndo) },
		},
		{
			path: "/v1/disco/kv-rollback/",
			about: {
				PUT: {
					summary: "Restore the value that a key got at an index, also that of a secret",
					item: "key",
					query: ["index", "cas", "key", ...commonParameters],
				},
			},
			methods: { PUT: changeOperation(parseRollback) },
		},
	];
}

function changeOperation(parseChange: (request: ApiRequest, context: Context) => KvChange | Promise<KvChange>) {
	return {
		permission: "guarded",
		calls: ["kv.change"],
		async handle(request: ApiRequest, context: Context): Promise<Reply> {
			const previewId = request.query.first("preview") ?? "";
			const options = { ...keyWriteOptions(request, context), isDryRun: request.query.has("dry"), previewId };
			const result = await requireKvMethod(context.endpoints, "change")(await parseChange(request, context), options);

			const summary = {
				Index: result.index,
				New: result.created,
				Changed: result.changed,
				Equal: result.equal,
				Deleted: result.deleted,
				...(result.preview && { Preview: previewJson(result.preview) }),
			} satisfies KvChanges;
			return json(summary, filteredByAclsHeader(result));
		},
	} as const;
}

function previewJson({ id, locked, undoObstacle }: KvPreview) {
	return { ID: id, Locked: locked, ...(undoObstacle && { UndoObstacle: undoObstacle }) };
}

function parseCopy(request: ApiRequest, context: Context): KvChange {
	const { query } = request;
	const from = readKeyName(request, context);
	const to = query.first("to");
	if (to === undefined) throw badRequest("Missing query parameter ?to= (the destination key or prefix)");
	validateKey(to, context);

	const isPrefix = query.has("recurse") || from.endsWith("/");
	if (from === "" && !isPrefix) throw badRequest("Missing key name");
	return { kind: "copy", from, to, isPrefix, isMove: query.has("move"), overwrites: query.has("overwrite") };
}

async function parseImport(request: ApiRequest, context: Context, valueBytesMax: number): Promise<KvChange> {
	const prefix = readKeyName(request, context);
	const exported = await parseLargeBody(request.body, (text) => readExport(text, "the body", bodyLimits));
	const entries = exported.map((entry) => ({
		...entry,
		key: validateKey(prefix + entry.key, context),
	}));

	const tooLarge = entries.find(({ value }) => value.length > valueBytesMax);
	if (tooLarge !== undefined) {
		const reason = `the value of key ${tooLarge.key} is ${tooLarge.value.length} bytes, but the limit is ${valueBytesMax}`;
		throw new DiscoError("HTTP_TOO_LARGE", `${reason}; nothing was written`);
	}

	return { kind: "import", entries, overwrites: request.query.has("overwrite") };
}

function parseDelete(request: ApiRequest): KvChange {
	return { kind: "delete", names: decodeBody(jsonBody(request), namesBody) };
}

function parseUndo(request: ApiRequest): KvChange {
	return { kind: "undo", index: parseIndex(request, "index") };
}

function parseRollback(request: ApiRequest, context: Context): KvChange {
	const key = readKeyName(request, context);
	return { kind: "rollback", key, index: parseIndex(request, "index"), expectedIndex: parseIndex(request, "cas") };
}

function parseIndex({ query }: ApiRequest, parameter: "index" | "cas"): number {
	const text = query.first(parameter) ?? "";
	if (!/^\d{1,15}$/.test(text))
		throw badRequest(`Invalid value for ${parameter}: ${JSON.stringify(text)}; expected the index of a change`);
	return Number(text);
}
