import { tryParseDurationMs } from "../../../../lib/duration.ts";
import { DiscoError } from "../../../../lib/errors.ts";
import { compareUtf8 } from "../../../../lib/json/index.ts";
import { memberStatus } from "../../../../protocol/api/index.ts";
import { badRequest } from "../../handler/failures.ts";
import { json, type Reply } from "../../handler/reply.ts";
import type { ApiRequest, Context, Route } from "../../handler/route.ts";

/** Maximum value of `?timeout`, which is how long to wait for replies. */
const timeoutMsMax = 5 * 60_000;

/** `/v1/agent/reachability` (disco only) sends a gossip message to every member and reports which ones reply. */
export const agentReachabilityRoutes: readonly Route[] = [
	{
		path: "/v1/agent/reachability",
		about: { GET: { summary: "List the members that reply to a gossip message", query: ["timeout", "wan"] } },
		methods: { GET: { permission: { resource: "operator", access: "read", of: () => "" }, handle: reachability } },
	},
];

async function reachability({ query }: ApiRequest, { pool }: Context): Promise<Reply> {
	const timeoutMs = parseTimeoutMs(query.first("timeout") ?? "");

	const isWan = query.has("wan") && query.first("wan") !== "";
	const targetPool = isWan ? pool?.wan : pool;
	if (targetPool === undefined)
		throw new DiscoError("POOL_MISSING", isWan ? "this agent is not in the WAN pool" : "this agent has no gossip port");

	const { members, unknown } = await targetPool.reachability(timeoutMs === undefined ? {} : { timeoutMs });
	const sorted = [...members].sort((a, b) => compareUtf8(a.member.name, b.member.name));
	return json({
		Members: sorted.map(({ member, ackMs }) => ({
			Name: member.name,
			Addr: member.address,
			Port: member.port,
			Status: memberStatus[member.status],
			AckMs: ackMs === undefined ? null : Math.round(ackMs * 1_000) / 1_000,
		})),
		Unknown: [...unknown],
	});
}

/** Parses the value of `?timeout`. Returns undefined if it is empty. */
function parseTimeoutMs(text: string): number | undefined {
	if (text === "") return undefined;

	const timeoutMs = tryParseDurationMs(text);
	if (timeoutMs === undefined || timeoutMs <= 0 || timeoutMs > timeoutMsMax)
		throw badRequest(`Invalid value for timeout: ${JSON.stringify(text)}; expected a duration such as 5s, up to 5m`);
	return timeoutMs;
}
