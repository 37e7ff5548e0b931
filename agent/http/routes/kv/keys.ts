import type { KvPage as KvPageJson } from "../../../../protocol/api/index.ts";
import type { KvPageEntry } from "../../../endpoints/index.ts";
import { badRequest } from "../../handler/failures.ts";
import { readKeyName } from "../../handler/key-name.ts";
import { readOptions } from "../../handler/read-options.ts";
import { json, type Reply } from "../../handler/reply.ts";
import { indexHeaders } from "../../handler/response-headers.ts";
import type { ApiRequest, Context, Route } from "../../handler/route.ts";
import { requireKvMethod } from "../families.ts";

/** Default and maximum of `?limit=`. */
const limitMax = 1_000;
const searchCharactersMax = 200;

/** `/v1/disco/keys/PREFIX` returns one page of the names under a prefix. */
export const discoKeysRoutes: readonly Route[] = [
	{
		path: "/v1/disco/keys/",
		about: {
			GET: {
				summary: "List the keys and sub-prefixes directly under a prefix, or search all keys under it",
				item: "prefix",
				query: ["blocking", "key", "search", "values", "after", "limit"],
			},
		},
		methods: { GET: { permission: "guarded", calls: ["kv.page"], handle: listPage } },
	},
];

async function listPage(request: ApiRequest, context: Context): Promise<Reply> {
	const { query } = request;
	const search = query.first("search") ?? "";
	if (search.length > searchCharactersMax) {
		throw badRequest(`search must be at most ${searchCharactersMax} characters long (got ${search.length})`);
	}

	const pageQuery = {
		prefix: readKeyName(request, context),
		search,
		inValues: query.has("values"),
		after: query.first("after") ?? "",
		limit: parseLimit(query.first("limit")),
	};
	const result = await requireKvMethod(context.endpoints, "page")(pageQuery, readOptions(request));

	const { entries, next, total } = result.value;
	const body = { Entries: entries.map(entryJson), Next: next ?? null, Total: total } satisfies KvPageJson;
	return json(body, indexHeaders(result));
}

function parseLimit(text: string | undefined): number {
	if (text === undefined || text === "") return limitMax;
	const limit = /^\d{1,9}$/.test(text) ? Number(text) : 0;
	if (limit < 1)
		throw badRequest(`Invalid value for limit: ${JSON.stringify(text)}; expected a number from 1 to ${limitMax}`);
	return Math.min(limit, limitMax);
}

function entryJson(entry: KvPageEntry) {
	// An entry with a count is a sub-prefix rather than a key.
	if ("count" in entry) return { Name: entry.name, Count: entry.count };

	const { name, sizeBytes, flags, session, modifyIndex, line, secret } = entry;
	return {
		Name: name,
		...(secret ? { Secret: secret } : { Size: sizeBytes }),
		Flags: flags,
		...(session === undefined ? {} : { Session: session }),
		ModifyIndex: modifyIndex,
		...(line === undefined ? {} : { Line: line }),
	};
}
