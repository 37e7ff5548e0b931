import type { Encodable } from "../../../../lib/json/index.ts";
import type { KvRevision } from "../../../endpoints/index.ts";
import { badRequest } from "../../handler/failures.ts";
import { readKeyName } from "../../handler/key-name.ts";
import { readOptions } from "../../handler/read-options.ts";
import { json, type Reply } from "../../handler/reply.ts";
import { indexHeaders } from "../../handler/response-headers.ts";
import type { ApiRequest, Context, Route } from "../../handler/route.ts";
import { requireKvMethod } from "../families.ts";

/**
 * `/v1/kv-history/KEY` (disco only) returns the previous values of a key, oldest first.
 * `/v1/disco/kv-history-keys/PREFIX` lists the keys that have such values.
 */
export const kvHistoryRoutes: readonly Route[] = [
	{
		path: "/v1/kv-history/",
		about: {
			GET: { summary: "List the previous values of a key, oldest first", item: "key", query: ["blocking", "key"] },
		},
		methods: {
			GET: { permission: "guarded", calls: ["kv.history"], handle: listRevisions },
		},
	},
	{
		path: "/v1/disco/kv-history-keys/",
		about: {
			GET: {
				summary: "List the keys below a prefix that have a history, including deleted ones",
				item: "prefix",
				query: ["blocking", "key"],
			},
		},
		methods: {
			GET: { permission: "guarded", calls: ["kv.historyKeys"], handle: listKeys },
		},
	},
];

async function listKeys(request: ApiRequest, context: Context): Promise<Reply> {
	const prefix = readKeyName(request, context);
	const result = await requireKvMethod(context.endpoints, "historyKeys")(prefix, readOptions(request));
	return json(result.value, indexHeaders(result));
}

async function listRevisions(request: ApiRequest, context: Context): Promise<Reply> {
	const key = readKeyName(request, context);
	if (key === "") throw badRequest("Missing key name");
	const result = await requireKvMethod(context.endpoints, "history")(key, readOptions(request));
	return json(result.value.map(revisionJson), indexHeaders(result));
}

function revisionJson(revision: KvRevision): Encodable {
	const { value } = revision;
	return {
		Key: revision.key,
		Index: revision.index,
		Deleted: value === undefined,
		Flags: revision.flags,
		Value: value === undefined || value.byteLength === 0 ? null : Buffer.from(value).toString("base64"),
		Time: new Date(revision.timeMs).toISOString(),
		Author: revision.author,
		Note: revision.note ?? "",
		...(revision.secret && { Secret: true }),
	};
}
