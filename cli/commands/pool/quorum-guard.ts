import { type Client, isHttpStatus } from "../../../client/index.ts";
import { fallbackOnFailure } from "../../../lib/async/fallback-on-failure.ts";
import { DiscoError, errorMessage } from "../../../lib/errors.ts";
import type { FlagSpecs } from "../../../lib/options/flags.ts";
import { isOnEtcd } from "../../../status/agent-facts.ts";
import { readServers } from "../../../status/client/servers.ts";
import type { ServerFact } from "../../../status/facts.ts";
import { recoveryAdvice, requiredServerCount } from "../../../status/rules/server-rules.ts";
import { type CommandIo, isCompatible } from "../../command.ts";

/** The `-force` flag, shared by the commands that remove a server from the cluster. */
export const forceFlags = {
	force: { kind: "bool", usage: "Continue even if the servers lose quorum" },
} as const satisfies FlagSpecs;

const timeout = { timeoutMs: 5_000 };

type ServerIdentity = Pick<ServerFact, "id" | "name" | "address">;

interface ClusterView {
	readonly servers: readonly ServerFact[];
	readonly isOnEtcd: boolean;
}

/**
 * Throws if removing a server would leave too few live servers to elect a leader, or if that cannot be determined. The
 * error describes the safe next step. Consul has no such check, so DISCO_COMPAT=1 skips it.
 *
 * `isTarget` selects the server to remove. If no server matches, the agent being removed is a client, and the check
 * passes. `mayBeRemote` means that the request specifies a datacenter, which may differ from the queried agent's.
 *
 * Errors: `NO_LEADER`, `QUORUM_ENDANGERED`, `QUORUM_UNKNOWN`.
 */
export async function guardQuorum(
	client: Client,
	isTarget: (server: ServerIdentity) => boolean,
	options: { readonly io: CommandIo; readonly force: boolean | undefined; readonly mayBeRemote?: boolean },
): Promise<void> {
	const { io, force, mayBeRemote = false } = options;
	if (force === true || isCompatible(io)) return;

	const pendingView = mayBeRemote ? readLeaderView(client) : readLocalView(client, isTarget);
	const view = await pendingView.catch((error: unknown) => {
		throw quorumUnknownError(error);
	});

	const { servers } = view;
	const target = servers.find(isTarget);
	if (target === undefined) return;

	// With etcd there are no Raft elections, so any remaining server can lead.
	if (view.isOnEtcd) return warnIfLastServer(servers, target, io);

	const voters = servers.filter(({ isVoter }) => isVoter);
	const failedVoters = voters.filter(({ isAlive }) => !isAlive);
	// A change of membership is itself a Raft write, so it needs a quorum before the removal too.
	if (voters.length - failedVoters.length < requiredServerCount(voters.length, { isOnEtcd: false })) {
		const self = await client.agent.self(timeout);
		const dataDir = String(self.DebugConfig?.["DataDir"] ?? "DATA_DIR");
		throw new DiscoError(
			"NO_LEADER",
			`too few servers are alive to change the list of servers\n${recoveryAdvice({ servers, dataDir, nodeId: self.Config.NodeID }, voters)}`,
		);
	}

	const votersAfter = voters.filter((server) => server !== target);
	const aliveAfter = votersAfter.filter(({ isAlive }) => isAlive).length;
	const quorumAfter = requiredServerCount(votersAfter.length, { isOnEtcd: false });
	if (votersAfter.length > 0 && aliveAfter < quorumAfter) {
		const names = failedVoters.map(({ name }) => name);
		throw new DiscoError(
			"QUORUM_ENDANGERED",
			`removing ${target.name} would block all writes: only ${aliveAfter} of ${votersAfter.length} servers would be alive. ` +
				`Restart ${names.join(", ")} or add a server (-server -retry-join) first. Remove failed servers before running ones; use -force to skip this check`,
		);
	}

	if (votersAfter.length > 1 && aliveAfter === quorumAfter)
		io.stderr(`Warning: ${aliveAfter} servers are left; if one more fails, writes will be blocked\n`);
}

function quorumUnknownError(error: unknown): DiscoError {
	return new DiscoError(
		"QUORUM_UNKNOWN",
		`failed to check whether enough servers would be left: ${errorMessage(error)}; nothing was changed. ` +
			`${isHttpStatus(error, 403) ? "Use a token with operator:read" : "Try again, or run disco status"}; use -force to skip this check`,
		{ cause: error },
	);
}

/**
 * Reads the servers of the agent's datacenter. Returns an empty list if the target is a client agent, which skips the
 * check, because a client can be removed even when no server responds.
 */
async function readLocalView(client: Client, isTarget: (server: ServerIdentity) => boolean): Promise<ClusterView> {
	const members = await client.agent.members(timeout);
	const targets = members.filter(({ Name: name, Tags }) => isTarget({ id: Tags["id"] ?? "", name, address: "" }));
	const isClientAgent = targets.length > 0 && targets.every(({ Tags }) => Tags["role"] !== "consul");
	if (isClientAgent) return { servers: [], isOnEtcd: false };

	// If this request gets no response, assume that there is no leader and use the agent's own list of servers.
	const leader = await client.status.leader(timeout).catch(fallbackOnFailure(""));
	return {
		servers: await readServers(client, members, { hasLeader: leader !== "", ...timeout }),
		isOnEtcd: isOnEtcd(members),
	};
}

/**
 * Queries a datacenter's leader for its servers and their state. The agent's member list cannot be used for this,
 * because it covers only the agent's own datacenter.
 */
async function readLeaderView(client: Client): Promise<ClusterView> {
	const { Servers: all } = await client.operator.autopilotHealth(timeout);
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

/** Warns if the target is the last live server. This is not an error, because the data stays in etcd. */
function warnIfLastServer(servers: readonly ServerFact[], target: ServerFact, io: CommandIo): void {
	if (servers.some((server) => server !== target && server.isAlive)) return;
	io.stderr("Warning: no other server is alive; nothing can be read or written until a server is started\n");
}
