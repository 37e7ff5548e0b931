import type { RaftServer } from "../../../lib/api/index.ts";
import { pause } from "../../../lib/env/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import type { Move } from "./move.ts";
import { hostOf, portOf } from "./side.ts";

const pollMs = 50;
/** Time for the user to stop the servers. */
const stoppedMsMax = 600_000;
/** Time without a leader after which servers that this machine never reached count as stopped. It is longer than an election of running ones. */
const unreachedMs = 15_000;

/** Returns the servers whose RPC port accepts connections from here. */
export async function reachedServers({ portState }: Pick<Move, "portState">, servers: readonly RaftServer[]) {
	const states = await Promise.all(servers.map(({ Address }) => portState(hostOf(Address), portOf(Address))));
	return servers.filter((_, at) => states[at] === "open");
}

/**
 * Divides the other old servers: the first ones can be stopped while writes continue. After that, each write needs all that still run, so that another
 * leader could confirm no write that the old leader does not have in its log.
 */
export function stopOrder(servers: readonly RaftServer[], leader: string) {
	const others = servers.filter(({ Node }) => Node !== leader);
	const quorum = Math.floor(servers.length / 2) + 1;
	const spare = servers.length - quorum;
	return { first: others.slice(0, spare), last: others.slice(spare) };
}

/** Resolves when the ports of these servers are closed. */
export async function waitUntilStopped(parts: Move, reached: readonly RaftServer[]): Promise<void> {
	const endMs = parts.clock.monotonicMs() + stoppedMsMax;
	while ((await reachedServers(parts, reached)).length > 0) {
		if (parts.clock.monotonicMs() > endMs)
			throw new DiscoError(
				"MIGRATION_TIMEOUT",
				`waited too long for ${reached.map(({ Node }) => Node).join(", ")} to stop`,
			);
		await pause(pollMs, parts.clock);
	}
}

/**
 * Returns the term of the newest entry in the old leader's log, and the index of the newest applied one. Another leader would have added an entry with a higher
 * term.
 */
export async function logEnd({ fromClient }: Move): Promise<{ readonly term: string; readonly appliedIndex: string }> {
	const raft = (await fromClient.agent.self()).Stats?.["raft"] ?? {};
	// disco has no `last_log_term`, but its term only rises if a majority votes for another leader.
	return { term: raft["last_log_term"] ?? raft["term"] ?? "", appliedIndex: raft["applied_index"] ?? "" };
}

/**
 * Resolves when the old leader can confirm no more writes, so that its state is final. It is not enough that it has no leader: on a busy machine, it can
 * be elected again while the other servers are still stopping. `reached` are the servers whose port was open before they were stopped.
 */
export async function waitUntilFrozen(
	parts: Move,
	{ others, reached }: { readonly others: readonly RaftServer[]; readonly reached: readonly RaftServer[] },
): Promise<void> {
	const { clock } = parts;
	const endMs = clock.monotonicMs() + stoppedMsMax;
	const neededMs = reached.length === others.length ? 0 : unreachedMs;
	let sinceMs: number | undefined;
	for (;;) {
		const running = await reachedServers(parts, reached);
		const nowMs = clock.monotonicMs();
		// The leader is asked after the ports, because only then is its answer final.
		if ((await assertSameLeader(parts)) !== "" || running.length > 0) sinceMs = undefined;
		else {
			sinceMs ??= nowMs;
			if (nowMs - sinceMs >= neededMs) return;
		}
		if (nowMs > endMs) throw new DiscoError("MIGRATION_TIMEOUT", "waited too long for the old leader to refuse writes");
		await pause(pollMs, clock);
	}
}

/** Returns the leader that the old leader knows: itself, or none. Another one may have writes that the old leader does not have. */
export async function assertSameLeader({ from, fromClient }: Move): Promise<string> {
	const leader = (await fromClient.status.leader()) ?? "";
	if (leader !== "" && leader !== from.leaderAddress) throw leaderChanged(from);
	return leader;
}

export function leaderChanged({ node }: Move["from"]): DiscoError {
	return new DiscoError(
		"LEADER_CHANGED",
		`${node} does not lead the old servers any more, so it may lack the last writes; begin again with the address of the new leader`,
	);
}
