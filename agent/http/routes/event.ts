import { DiscoError, errorCode, errorMessage } from "../../../lib/errors.ts";
import type { Encodable } from "../../../lib/json/index.ts";
import type { UserEvent } from "../../endpoints/index.ts";
import { badRequest } from "../handler/failures.ts";
import { parseUint64 } from "../handler/parameters.ts";
import { readOptions, writeOptions } from "../handler/read-options.ts";
import { json, type Reply } from "../handler/reply.ts";
import { filteredByAclsHeader } from "../handler/response-headers.ts";
import type { ApiRequest, Context, Route } from "../handler/route.ts";
import { requireFamily } from "./families.ts";

/** `/v1/event/...` fires and lists user events, which are short messages that gossip delivers to all agents. */
export const eventRoutes: readonly Route[] = [
	{
		path: "/v1/event/fire/",
		about: {
			PUT: {
				summary: "Fire a user event",
				item: "name",
				query: ["dc", "node", "service", "tag"],
				bodyType: "application/octet-stream",
			},
		},
		methods: {
			PUT: { permission: "guarded", calls: ["event.fire"], handle: fire },
		},
	},
	{
		path: "/v1/event/list",
		about: {
			GET: {
				summary: "List recent events, oldest first",
				query: ["name", "node", "service", "tag", "index", "wait", "stream", "delta"],
			},
		},
		methods: { GET: { permission: "guarded", calls: ["event.list"], handle: list } },
	},
];

async function fire(request: ApiRequest, { endpoints }: Context): Promise<Reply> {
	if (request.item === "") throw badRequest("Missing name");

	const { query } = request;
	const fired = requireFamily(endpoints, "event").fire(
		{
			name: request.item,
			payload: request.body,
			nodeFilter: query.first("node") ?? "",
			serviceFilter: query.first("service") ?? "",
			tagFilter: query.first("tag") ?? "",
		},
		writeOptions(request),
	);

	try {
		return json(eventJson(await fired));
	} catch (error) {
		// Consul returns 500 for an unknown token here, although all other endpoints return 403. Changing the error code
		// has the same effect.
		if (errorCode(error) !== "ACL_NOT_FOUND") throw error;
		throw new DiscoError("EVENT_INVALID", errorMessage(error), { cause: error });
	}
}

/**
 * Returns recent events. The index identifies the newest event, but it is not ordered like other indexes: it changes
 * when a new event arrives, and may become lower.
 */
async function list(request: ApiRequest, { endpoints }: Context): Promise<Reply> {
	const { query } = request;
	const { maxWaitMs, minIndex } = readOptions(request);
	const filters = ["name", "node", "service", "tag"].flatMap((name) => {
		const value = query.first(name) ?? "";
		return value === "" ? [] : [[name, value] as const];
	});

	const result = await requireFamily(endpoints, "event").list(Object.fromEntries(filters), {
		token: request.token,
		// Parse the index again as a bigint, because it may exceed 2^53, and `minIndex` would then be rounded.
		index: minIndex === 0 ? 0n : parseUint64(query.first("index") ?? "", "index"),
		maxWaitMs,
		...(minIndex === 0 ? {} : { signal: request.signal() }),
	});

	const { value, index } = result;
	const headers = { "X-Consul-Index": String(index === 0n ? 1n : index), ...filteredByAclsHeader(result) };
	return json(value.map(eventJson), headers);
}

function eventJson(event: UserEvent): { readonly [field: string]: Encodable } {
	return {
		ID: event.id,
		Name: event.name,
		Payload: event.payload.byteLength === 0 ? null : Buffer.from(event.payload).toString("base64"),
		NodeFilter: event.nodeFilter,
		ServiceFilter: event.serviceFilter,
		TagFilter: event.tagFilter,
		Version: event.version,
		LTime: event.lamportTime,
	};
}
