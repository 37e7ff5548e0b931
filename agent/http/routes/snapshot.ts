import { convertToConsulArchive } from "../../snapshot/index.ts";
import { badRequest } from "../handler/failures.ts";
import { readOptions, writeOptions } from "../handler/read-options.ts";
import { empty, type Reply, stream } from "../handler/reply.ts";
import type { ApiRequest, Context, Route } from "../handler/route.ts";
import { requireFamily } from "./families.ts";

/**
 * `/v1/snapshot` saves the whole state as an archive, and restores it. Both operations stream the archive, so they work
 * for archives of any size.
 */
export const snapshotRoutes: readonly Route[] = [
	{
		path: "/v1/snapshot",
		about: {
			GET: { summary: "Save a snapshot of the state", query: ["modes", "format"], responseType: "application/x-gzip" },
			PUT: { summary: "Restore a snapshot", query: ["dc"], bodyType: "application/x-gzip" },
		},
		streamsBody: true,
		methods: {
			GET: { permission: "guarded", calls: ["snapshot.save"], handle: save },
			PUT: { permission: "guarded", calls: ["snapshot.restore"], handle: restore },
		},
	},
];

async function save(request: ApiRequest, { endpoints, clock }: Context): Promise<Reply> {
	const format = request.query.first("format") ?? "";
	if (!["", "consul", "consul-before-join"].includes(format))
		throw badRequest(`Invalid format "${format}": expected consul or consul-before-join`);

	const { archive, index } = await requireFamily(endpoints, "snapshot").save(readOptions(request));
	const conversion = { nowMs: clock.nowMs(), beforeJoin: format === "consul-before-join" };
	const converted = format === "" ? undefined : await convertToConsulArchive(archive, conversion);

	// A header lists how many records of each kind were omitted because Consul's format cannot hold them.
	const leftOut = [...(converted?.leftOut ?? [])].map(([kind, count]) => `${kind}=${count}`).join(",");
	return stream(converted?.archive ?? archive, "application/x-gzip", {
		...(leftOut === "" ? {} : { "X-Disco-Left-Out": leftOut }),
		"X-Consul-Index": String(Math.max(1, index)),
		"X-Consul-Knownleader": "true",
		"X-Consul-Lastcontact": "0",
		"X-Consul-Query-Backend": "blocking-query",
	});
}

/** Restores the archive atomically. A corrupt archive is rejected and changes nothing. */
async function restore(request: ApiRequest, { endpoints }: Context): Promise<Reply> {
	await requireFamily(endpoints, "snapshot").restore(request.bodyStream, writeOptions(request));
	return empty();
}
