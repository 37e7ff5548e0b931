import { type Client, isHttpStatus } from "../../../client/index.ts";
import { isOnEtcd } from "../../../lib/api/verdict/agent-facts.ts";
import type { ServerFact } from "../../../lib/api/verdict/facts.ts";
import { quorumOf, recoveryAdvice } from "../../../lib/api/verdict/rules/server-rules.ts";
import { DiscoError, errorMessage } from "../../../lib/errors.ts";
import type { FlagSpecs } from "../../../lib/options/flags.ts";
import { type CommandIo, isCompatible } from "../../command.ts";
import { readServers } from "../doctor/servers.ts";
import { ifUnanswered } from "../unanswered.ts";

/** The `-force` flag, shared by the commands that remove a server from the cluster. */
export const forceFlags = {
	force: { kind: "bool", usage: "Continue even if the servers lose quorum" },
} as const satisfies FlagSpecs;

const limit = { timeoutMs: 5_000 };

type Named = Pick<ServerFact, "id" | "name" | "address">;

interface Seen {
	readonly servers: readonly ServerFact[];
	readonly isOnEtcd: boolean;
}

/**
 * Throws if removing a server would leave too few live servers to elect a leader, or if that cannot be determined. The
 * error describes the safe next step. Consul has no such check, so DISCO_COMPAT=1 skips it.
 *
 * `isTarget` selects the server to remove. If nothing matches, the agent is not a server and the check passes.
 * `isElsewhere` means that the request specifies a datacenter, which may not be the agent's own.
 *
 * Errors: `NO_LEADER`, `QUORUM_ENDANGERED`, `QUORUM_UNKNOWN`.
 */
export async function guardQuorum(
	client: Client,
	isMeant: (server: Named) => boolean,
	options: { readonly io: CommandIo; readonly force: boolean | undefined; readonly isElsewhere?: boolean },
): Promise<void> {
	const { io, force, isElsewhere = false } = options;
	if (force === true || isCompatible(io)) return;

	const seen = await (isElsewhere ? seenByLeader(client) : seenHere(client, isMeant)).catch((error: unknown) => {
		throw new DiscoError(
			"QUORUM_UNKNOWN",
			`failed to check whether enough servers would be left: ${errorMessage(error)}; nothing was changed. ` +
				`${isHttpStatus(error, 403) ? "Use a token with operator:read" : "Try again, or run disco status"}; -force skips this check`,
			{ cause: error },
		);
	});

	const { servers } = seen;
	const meant = servers.find(isMeant);
	if (meant === undefined) return;

	// With etcd there are no Raft elections, so any remaining server can lead.
	if (seen.isOnEtcd) return guardLast(servers, meant, io);

	const voters = servers.filter(({ isVoter }) => isVoter);
	const lost = voters.filter(({ isAlive }) => !isAlive);
	if (voters.length - lost.length < quorumOf(voters.length, { isOnEtcd: false })) {
		const self = await client.agent.self(limit);
		const dataDir = String(self.DebugConfig?.["DataDir"] ?? "DATA_DIR");
		throw new DiscoError(
			"NO_LEADER",
			`too few servers are alive to change the list of servers\n${recoveryAdvice({ servers, dataDir, nodeId: self.Config.NodeID }, voters)}`,
		);
	}

	const after = voters.filter((server) => server !== meant);
	const aliveAfter = after.filter(({ isAlive }) => isAlive).length;
	if (after.length > 0 && aliveAfter < quorumOf(after.length, { isOnEtcd: false })) {
		const names = lost.filter((server) => server !== meant).map(({ name }) => name);
		throw new DiscoError(
			"QUORUM_ENDANGERED",
			`removing ${meant.name} would block all writes: only ${aliveAfter} of ${after.length} servers would be alive. ` +
				`Restart ${names.join(", ")} or add a server (-server -retry-join) first. Remove failed servers before running ones; -force skips this check`,
		);
	}

	if (after.length > 1 && aliveAfter === quorumOf(after.length, { isOnEtcd: false }))
		io.stderr(`Warning: ${aliveAfter} servers are left; if one more fails, writes will be blocked\n`);
}

/**
 * Reads the servers of the agent's datacenter. Returns no servers if the target is a client agent, because that can be
 * removed even when no server responds.
 */
async function seenHere(client: Client, isMeant: (server: Named) => boolean): Promise<Seen> {
	const members = await client.agent.members(limit);
	const meant = members.filter(({ Name: name, Tags }) => isMeant({ id: Tags["id"] ?? "", name, address: "" }));
	if (meant.length > 0 && meant.every(({ Tags }) => Tags["role"] !== "consul")) return { servers: [], isOnEtcd: false };

	// If this request gets no response, assume that there is no leader and use the agent's own list of servers.
	const leader = await client.status.leader(limit).catch(ifUnanswered(""));
	return {
		servers: await readServers(client, members, { hasLeader: leader !== "", ...limit }),
		isOnEtcd: isOnEtcd(members),
	};
}

/**
 * Asks a datacenter's leader which servers are alive, because an agent knows only the members of its own datacenter.
 */
async function seenByLeader(client: Client): Promise<Seen> {
	const { Servers: all } = await client.operator.autopilotHealth(limit);
	const servers = all.map((server) => ({
		id: server.ID,
		name: server.Name,
		address: server.Address,
		isVoter: server.Voter,
		isAlive: server.SerfStatus === "alive",
		isHealthy: server.Healthy,
		isReplaced: false,
		behindCount: 0,
	}));
	return { servers, isOnEtcd: false };
}

/** Warns before the last server leaves. Its data stays in etcd. */
function guardLast(servers: readonly ServerFact[], meant: ServerFact, io: CommandIo): void {
	if (servers.some((server) => server !== meant && server.isAlive)) return;
	io.stderr("Warning: no other server is alive; nothing can be read or written until a server is started\n");
}
