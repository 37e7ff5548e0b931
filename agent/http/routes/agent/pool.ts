import { DiscoError } from "../../../../lib/errors.ts";
import type { LocalAgent, MemberPool, WanPool } from "../../../local/index.ts";
import { empty, type Reply } from "../../handler/reply.ts";
import type { ApiRequest, Context, Route } from "../../handler/route.ts";

/** `/v1/agent/join/ADDR` and `/v1/agent/force-leave/NODE` change the membership of the gossip pool. */
export const agentPoolRoutes: readonly Route[] = [
	{
		path: "/v1/agent/join/",
		about: { PUT: { summary: "Join a cluster", item: "address", query: ["wan"] } },
		methods: {
			PUT: {
				permission: { resource: "agent", access: "write", of: (_request, { config }) => config.nodeName },
				handle: join,
			},
		},
	},
	{
		path: "/v1/agent/force-leave/",
		about: { PUT: { summary: "Mark a failed member as left", item: "node", query: ["prune", "wan"] } },
		methods: {
			PUT: {
				permission: { resource: "operator", access: "write", of: () => "" },
				handle: forceLeave,
			},
		},
	},
];

async function join({ item, query }: ApiRequest, { local, pool }: Context): Promise<Reply> {
	if (query.has("wan")) {
		await requireWanPool({ local, pool }, "Must be a server to join WAN cluster").join(item);
		return empty();
	}

	// The first member is this agent. If that is the address to join, there is nothing to do.
	const [self] = local.members();
	if (self !== undefined && isMemberAddress(item, self)) return empty();

	if (pool === undefined)
		throw new DiscoError("JOIN_FAILED", `1 error occurred: failed to join ${item}: this agent has no gossip port`);
	await pool.join(item);
	return empty();
}

/** Returns whether `text` is the member's gossip address: `IP`, `IP:PORT` or `[IP]:PORT`. */
function isMemberAddress(
	text: string,
	{ address, port }: { readonly address: string; readonly port: number },
): boolean {
	const host = address.includes(":") ? `[${address}]` : address;
	return text === address || text === `${host}:${port}`;
}

/**
 * Returns the WAN pool. Fails with `notServerMessage` (Consul's text) on a client agent, and with a different message
 * on a server that has no WAN pool.
 */
function requireWanPool(
	{ local, pool }: { local: LocalAgent; pool: MemberPool | undefined },
	notServerMessage: string,
): WanPool {
	const [self] = local.members();
	// Servers have the role `consul`.
	if (self?.tags["role"] !== "consul") throw new DiscoError("WAN_POOL_MISSING", notServerMessage);
	if (pool?.wan !== undefined) return pool.wan;
	throw new DiscoError("WAN_POOL_MISSING", "this server is not in the WAN pool, because ports.serf_wan is disabled");
}

async function forceLeave({ item, query }: ApiRequest, { local, pool }: Context): Promise<Reply> {
	const prune = query.has("prune");
	if (query.has("wan")) {
		const text = "Must be a server to force-leave a node from the WAN cluster";
		await requireWanPool({ local, pool }, text).forceLeave(item, { prune });
		return empty();
	}

	const [self] = local.members();
	const member = local.members().find(({ name }) => name === item);
	if (member === undefined) throw new DiscoError("MEMBER_UNKNOWN", `agent: No node found with name '${item}'`);
	if (member === self || pool === undefined)
		throw new DiscoError("MEMBER_ALIVE", `agent: '${item}' is this agent itself, which is alive; use /v1/agent/leave`);

	await pool.forceLeave(item, { prune });
	return empty();
}
