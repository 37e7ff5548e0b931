import { badRequest } from "../../handler/failures.ts";
import { readOptions, writeOptions } from "../../handler/read-options.ts";
import { empty, json, type Reply } from "../../handler/reply.ts";
import type { ApiRequest, Context, Route } from "../../handler/route.ts";
import { requireFamily } from "../families.ts";

/** `/v1/operator/raft/...` lists and manages the servers that replicate the Raft log. */
export const operatorRaftRoutes: readonly Route[] = [
	{
		path: "/v1/operator/raft/configuration",
		about: { GET: { summary: "List the Raft servers", query: ["modes"] } },
		methods: {
			GET: { permission: "guarded", calls: ["operator.raftConfiguration"], handle: listServers },
		},
	},
	{
		path: "/v1/operator/raft/peer",
		about: { DELETE: { summary: "Remove a Raft server", query: ["dc", "id", "address"] } },
		methods: {
			DELETE: { permission: "guarded", calls: ["operator.removePeer"], handle: removePeer },
		},
	},
	{
		path: "/v1/operator/raft/transfer-leader",
		about: { POST: { summary: "Transfer leadership to another server", query: ["dc", "id"] } },
		methods: {
			POST: { permission: "guarded", calls: ["operator.transferLeadership"], handle: transferLeader },
		},
	},
];

async function listServers(request: ApiRequest, { endpoints, config }: Context): Promise<Reply> {
	const { servers, index } = await requireFamily(endpoints, "operator").raftConfiguration(readOptions(request));

	return json({
		Servers: servers.map(({ id, node, address, leader, voter, lastIndex = 0 }) => ({
			ID: id,
			Node: node,
			Address: address,
			Leader: leader,
			ProtocolVersion: "3",
			Voter: voter,
			...(config.compat ? {} : { LastIndex: lastIndex }),
		})),
		Index: index,
	});
}

async function removePeer(request: ApiRequest, { endpoints }: Context): Promise<Reply> {
	const id = request.query.first("id") ?? "";
	const address = request.query.first("address") ?? "";
	if (id === "" && address === "") {
		throw badRequest("Must specify either ?id with the server's ID or ?address with IP:port of peer to remove");
	}
	if (id !== "" && address !== "") throw badRequest("Must specify only one of ?id or ?address");

	await requireFamily(endpoints, "operator").removePeer(id === "" ? { address } : { id }, writeOptions(request));
	return empty();
}

/** Transfers leadership to another server, as in newer Consul versions. */
async function transferLeader(request: ApiRequest, { endpoints }: Context): Promise<Reply> {
	const id = request.query.first("id") ?? "";
	await requireFamily(endpoints, "operator").transferLeadership(id === "" ? undefined : id, writeOptions(request));
	return json({ Success: true });
}
