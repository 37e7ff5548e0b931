import type { SessionLocks } from "../../endpoints/index.ts";
import { readOptions } from "../handler/read-options.ts";
import { json, type Reply } from "../handler/reply.ts";
import { indexHeaders } from "../handler/response-headers.ts";
import type { ApiRequest, Context, Route } from "../handler/route.ts";
import { requireFamily } from "./families.ts";

const nanosecondsPerMs = 1e6;

/** `/v1/disco/locks` (disco only): lists all sessions with the keys that they have locked. */
export const locksRoutes: readonly Route[] = [
	{
		path: "/v1/disco/locks",
		about: { GET: { summary: "List sessions with their locks", query: ["modes"] } },
		methods: { GET: { permission: "guarded", calls: ["session.locks"], handle: list } },
	},
];

async function list(request: ApiRequest, { endpoints }: Context): Promise<Reply> {
	const result = await requireFamily(endpoints, "session").locks(readOptions(request));
	// Omit the index, so that clients can see that blocking queries are not supported.
	const { "X-Consul-Index": _, ...headers } = indexHeaders(result);
	return json(result.value.map(sessionJson), headers);
}

function sessionJson({ id, name, node, behavior, ttl, lockDelayMs, createdMs, expiresMs, keys }: SessionLocks) {
	return {
		ID: id,
		Name: name,
		Node: node,
		Behavior: behavior,
		TTL: ttl,
		LockDelay: lockDelayMs * nanosecondsPerMs,
		CreatedAt: formatTime(createdMs),
		ExpiresAt: formatTime(expiresMs),
		Keys: keys,
	};
}

/** Returns an empty string for 0, which stands for a time that is not set. */
function formatTime(ms: number): string {
	return ms === 0 ? "" : new Date(ms).toISOString();
}
