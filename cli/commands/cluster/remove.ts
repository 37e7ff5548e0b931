import { loginTokenDescription } from "../../../agent/enrollment/identity/index.ts";
import { type Client, isHttpStatus } from "../../../client/index.ts";
import { type Clock, pause } from "../../../lib/env/index.ts";
import { DiscoError, errorMessage } from "../../../lib/errors.ts";
import { nodeClock } from "../../../lib/node/index.ts";
import { routeKeys } from "../../../protocol/routes/index.ts";
import { type CommandIo, requireArguments, simpleCommand } from "../../command.ts";
import { clientFlags, withClient } from "../../input/client-flags.ts";
import { forceFlags, guardQuorum } from "../pool/quorum-guard.ts";
import { releasePrimaries } from "../routes/owners.ts";
import { replaceGossipKey } from "./replace-gossip-key.ts";

const attemptsMax = 4;
const retryMs = 500;

export const remove = simpleCommand({
	usage: "[options] NODE",
	about: `Remove an agent from the cluster, even while it is running. The servers close the agent's connections and reject its certificate, and its tokens are deleted. The remaining agents
replace the gossip key, because the removed agent knows it. An internal TCP name that points to the machine, such as db.internal, does not move to a standby,
which may be an empty database; choose an instance with disco routes move. Run this on another machine. To add the machine again, empty its data directory and join with a new token. '*.dc2' removes
datacenter dc2 with all its agents.`,
	flags: {
		"keep-gossip-key": { kind: "bool", usage: "Do not replace the gossip key" },
		...forceFlags,
		...clientFlags,
	},
	async run({ values, rest }, io) {
		requireArguments(rest, 1, 1, "the name of a node, or '*.NAME' for a datacenter");
		const [node = ""] = rest;
		await withClient(values, io, async (client) => {
			const { Config: self } = await client.agent.self();
			if (self.NodeName === node)
				throw new DiscoError(
					"AGENT_SELF",
					`this agent is "${node}", and would lose its connection during the removal; run the command on another machine, or use -http-addr`,
				);

			await guardQuorum(client, ({ name }) => name === node, { io, force: values.force });
			await removeAgent(client, node, nodeClock);
			await deleteLinkCertificate(client, node, io);
			if (values["keep-gossip-key"] !== true) await replaceGossipKeyOrWarn(client, node, io);
			// This comes after the key rotation, because a running agent that still has the gossip key could rejoin the pool.
			await removeFromGossip(client, node);

			await releaseInternalNames(client, node, io);
			await deleteLoginToken(client, node, io);
			await warnAboutJoinToken(client, node, io);
			await warnAboutCa(client, node, io);
		});

		io.stdout(`Removed: ${node}\n`);
		return 0;
	},
});

/**
 * Removes an agent, and retries after a 500 response. The request may pass through the very server that it removes,
 * whose connections then close before the response arrives.
 */
export async function removeAgent({ membership }: Client, node: string, clock: Clock): Promise<void> {
	for (let attempt = 1; ; attempt++) {
		try {
			return await membership.removeAgent(node);
		} catch (error) {
			if (!isHttpStatus(error, 500) || attempt === attemptsMax) throw error;
			await pause(retryMs, clock);
		}
	}
}

/**
 * Deletes the certificate with which the node's balancer authenticates on the mTLS link. Otherwise, a removed agent
 * that still has the gossip key could register its node again and regain access to the link.
 */
async function deleteLinkCertificate({ kv }: Client, node: string, io: CommandIo): Promise<void> {
	const key = routeKeys.links + node;
	try {
		await kv.delete(key);
	} catch (error) {
		io.stderr(
			`Failed to delete the certificate of the node's balancer: ${errorMessage(error)}. If the node ran disco-edge, run disco kv delete ${key}\n`,
		);
	}
}

/** Releases the internal names that point to the node's containers, so that new containers can take them over. */
async function releaseInternalNames(client: Client, node: string, io: CommandIo): Promise<void> {
	const warn = (address: string, project: string | undefined) => {
		const projectOption = project === undefined || project === "-" ? "" : ` -project=${project}`;
		io.stderr(
			`${address} pointed to "${node}", and does not move to a standby by itself, because that may have no data. To choose an instance, run disco routes move${projectOption} ${address} INSTANCE\n`,
		);
	};

	try {
		await releasePrimaries(client, node, warn);
	} catch (error) {
		io.stderr(
			`Failed to free the internal names of the node's containers: ${errorMessage(error)}. Run disco routes move to reassign them\n`,
		);
	}
}

/** Deletes the token that `disco login -server` created on the node, unless that would lock the caller out. */
async function deleteLoginToken({ acl }: Client, node: string, io: CommandIo): Promise<void> {
	const description = loginTokenDescription(node);
	const warn = (reason: string) =>
		io.stderr(
			`Did not delete the token "${description}": ${reason}. If that token exists, it is still valid; remove it with disco acl token delete\n`,
		);

	try {
		const { value: tokens } = await acl.tokens();
		const token = tokens.find((each) => each.Description === description);
		if (token === undefined) return;

		const { value: self } = await acl.selfToken();
		if (self.AccessorID === token.AccessorID)
			warn("you are logged in with that token; run disco login on another server first");
		else await acl.deleteToken(token.AccessorID);
	} catch (error) {
		warn(errorMessage(error));
	}
}

/** Removes an agent, or all servers of a datacenter (`*.NAME`), from the gossip pools. */
async function removeFromGossip({ agent }: Client, node: string): Promise<void> {
	const wan = node.startsWith("*.");
	const members = wan ? (await agent.members({ wan })).map(({ Name: name }) => name) : [node];

	// In the WAN pool, members are named NODE.DATACENTER.
	const leaving = wan ? members.filter((each) => each.endsWith(node.slice(1))) : members;
	for (const name of leaving) {
		await agent.forceLeave(name, { prune: true, wan }).catch((error: unknown) => {
			// An agent that never started, or that left long ago, is not in the pool.
			if (!errorMessage(error).includes("No node found")) throw error;
		});
	}
}

async function replaceGossipKeyOrWarn(client: Client, node: string, io: CommandIo): Promise<void> {
	try {
		const gossipNotice = await replaceGossipKey(client);
		if (gossipNotice === undefined) return;
		io.stderr(
			`${gossipNotice} If "${node}" still runs, it may know the new key: stop that agent, then run disco cluster rotate gossip\n`,
		);
	} catch (error) {
		io.stderr(
			`The agent was removed, but it still knows the gossip key, which was not replaced: ${errorMessage(error)}. Try again with disco cluster rotate gossip\n`,
		);
	}
}

async function warnAboutCa({ membership }: Client, node: string, io: CommandIo): Promise<void> {
	if (!(await membership.agents()).some((each) => each.Node === node && each.Kind === "server")) return;
	io.stderr(
		`"${node}" was a server, so it has the CA's private key. If that server's data may be compromised, run disco cluster rotate ca -now\n`,
	);
}

/**
 * Warns if the node's join token is still usable, because a stolen machine may have the join command in a unit file.
 */
async function warnAboutJoinToken({ membership }: Client, node: string, io: CommandIo): Promise<void> {
	const usedTokenIds = new Set(
		(await membership.agents()).filter((each) => each.Node === node).map((each) => each.JoinToken),
	);
	for (const { ID: id, UsesLeft: usesLeft, Expires: expires } of await membership.joinTokens()) {
		if (!usedTokenIds.has(id) || usesLeft === 0 || Date.parse(expires) < nodeClock.nowMs()) continue;
		io.stderr(
			`The join token ${id}, which admitted "${node}", can still admit ${usesLeft} more ${usesLeft === 1 ? "agent" : "agents"}. If others may know the token, run disco cluster token revoke ${id}\n`,
		);
	}
}
