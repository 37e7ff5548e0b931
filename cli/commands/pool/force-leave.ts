import type { Client } from "../../../client/index.ts";
import { DiscoError, errorMessage } from "../../../lib/errors.ts";
import { nearest } from "../../../lib/text/nearest.ts";
import { memberStatus } from "../../../protocol/api/index.ts";
import { readLostServers } from "../../../status/client/servers.ts";
import { type CommandIo, isCompatible, requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, withClient } from "../../input/client-flags.ts";
import { forceFlags, guardQuorum } from "./quorum-guard.ts";

export const forceLeave = simpleCommand({
	usage: "[options] NODE",
	about: `Remove a failed agent from the pool as if it had left, together with its node and services. An agent that is still alive will rejoin. A
failed server is also removed from the Raft configuration, so remove a server only if it is permanently lost. "disco status" then stops reporting that server.`,
	examples: ["disco force-leave node-7", "disco force-leave -prune node-7"],
	flags: {
		prune: { kind: "bool", usage: "Remove the agent from the member list immediately" },
		wan: { kind: "bool", usage: "Use the WAN pool (the servers of all datacenters)" },
		...forceFlags,
		...clientFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 1, 1, "one NODE");
		const [node = ""] = rest;
		const options = { prune: values.prune === true, wan: values.wan === true };

		await withClient(values, io, async (client) => {
			if (!options.wan) await guardQuorum(client, ({ name }) => name === node, { io, force: values.force });

			const isMember = await leavePool(client, node, options);
			const wasLost = !options.wan && (await forgetLostServer(client, node, io));
			if (!isMember && !wasLost) throw await unknownMemberError(client, node, options);
		});
		return 0;
	},
});

/** Forces the node out of the gossip pool. Returns false if the pool has no such member. */
async function leavePool(
	client: Client,
	node: string,
	options: { readonly prune: boolean; readonly wan: boolean },
): Promise<boolean> {
	try {
		await client.agent.forceLeave(node, options);
		return true;
	} catch (error) {
		if (/No node found with name/.test(errorMessage(error))) return false;
		throw error;
	}
}

/**
 * Tells the cluster to forget the node if it is a lost server (a failed server that Autopilot removed, but that is
 * still reported), and returns whether it was one. This is separate from leaving the gossip pool, which may have
 * dropped the node long ago.
 */
async function forgetLostServer(client: Client, node: string, io: CommandIo): Promise<boolean> {
	const timeout = { timeoutMs: requestTimeoutMs };
	const readIfLeaderExists = async () =>
		(await client.status.leader(timeout)) === "" ? [] : readLostServers(client, timeout);
	const lostServers = await readIfLeaderExists().catch((error: unknown) => {
		// Only warn, because members can be removed from the gossip pool even when no server responds.
		if (!isCompatible(io))
			io.stderr(`Warning: failed to check whether ${node} is a lost server: ${errorMessage(error)}\n`);
		return [];
	});

	const lost = lostServers.find(({ Name }) => Name === node);
	if (lost === undefined) return false;
	await client.call({ method: "DELETE", path: "/v1/operator/raft/peer", query: { id: lost.ID }, ...timeout });
	return true;
}

const requestTimeoutMs = 5_000;

/**
 * Returns the error for an unknown node. It only suggests failed agents, so that a typo cannot lead to removing a
 * healthy one.
 */
async function unknownMemberError(
	client: Client,
	node: string,
	{ wan }: { readonly wan: boolean },
): Promise<DiscoError> {
	const members = await client.agent.members({ wan });
	const similar = nearest(
		node,
		members.filter(({ Status }) => Status === memberStatus.failed).map(({ Name }) => Name),
	);
	const hint =
		similar === undefined ? `run disco members${wan ? " -wan" : ""} to list all members` : `did you mean ${similar}?`;
	return new DiscoError("MEMBER_UNKNOWN", `the pool has no agent named ${JSON.stringify(node)}; ${hint}`);
}
