import { pause } from "../../../lib/env/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import type { RaftServer } from "../../../protocol/api/index.ts";
import type { Migration } from "./migration.ts";
import { parseHost, parsePort } from "./side.ts";

// Before the final snapshot of a migration, the old servers are "frozen": all except the leader are stopped, so that
// the leader loses its quorum and can no longer commit writes.

const pollMs = 50;
/** How long the user has to stop the servers. */
const stopTimeoutMs = 600_000;
/**
 * If this machine cannot reach a server, it cannot see the server's port close. Such servers count as stopped once
 * there has been no leader for this long, because running servers would elect one sooner.
 */
const leaderlessWaitMs = 15_000;

/** Returns the servers whose RPC port accepts connections from here. */
export async function findReachableServers(
	{ portState }: Pick<Migration, "portState">,
	servers: readonly RaftServer[],
) {
	const states = await Promise.all(servers.map(({ Address }) => portState(parseHost(Address), parsePort(Address))));
	return servers.filter((_, index) => states[index] === "open");
}

/**
 * Splits the old servers other than the leader into two groups. The `first` group can be stopped while writes continue,
 * which leaves exactly a quorum. After that, every write needs all remaining servers, so no other leader can commit a
 * write that is missing from the old leader's log. Stopping the `last` group then interrupts writes.
 */
export function planStopOrder(servers: readonly RaftServer[], leader: string) {
	const others = servers.filter(({ Node }) => Node !== leader);
	const quorum = Math.floor(servers.length / 2) + 1;
	const spareCount = servers.length - quorum;
	return { first: others.slice(0, spareCount), last: others.slice(spareCount) };
}

/** Resolves when the ports of these servers are closed. */
export async function waitUntilStopped(migration: Migration, reached: readonly RaftServer[]): Promise<void> {
	const deadlineMs = migration.clock.monotonicMs() + stopTimeoutMs;
	while ((await findReachableServers(migration, reached)).length > 0) {
		if (migration.clock.monotonicMs() > deadlineMs)
			throw new DiscoError(
				"MIGRATION_TIMEOUT",
				`waited too long for ${reached.map(({ Node }) => Node).join(", ")} to stop`,
			);
		await pause(pollMs, migration.clock);
	}
}

/**
 * Returns the term of the newest entry in the old leader's log, and the index of the newest applied entry. A new leader
 * always adds an entry with a higher term, so the caller can compare terms to detect a change of leader.
 */
export async function readLogEnd({
	fromClient,
}: Migration): Promise<{ readonly term: string; readonly appliedIndex: string }> {
	const raft = (await fromClient.agent.self()).Stats?.["raft"] ?? {};
	// disco does not report `last_log_term`. Its current term works just as well, because it increases only if a quorum
	// votes for another leader.
	return { term: raft["last_log_term"] ?? raft["term"] ?? "", appliedIndex: raft["applied_index"] ?? "" };
}

/**
 * Resolves when the old leader can no longer commit writes, so that its state is final. Losing leadership is not
 * enough: on a busy machine, it can be re-elected while the other servers are still stopping.
 *
 * `others` are all old servers except the leader. `reached` are those among them whose port was open before they were
 * stopped.
 */
export async function waitUntilFrozen(
	migration: Migration,
	{ others, reached }: { readonly others: readonly RaftServer[]; readonly reached: readonly RaftServer[] },
): Promise<void> {
	const { clock } = migration;
	const deadlineMs = clock.monotonicMs() + stopTimeoutMs;
	const requiredFrozenMs = reached.length === others.length ? 0 : leaderlessWaitMs;

	let frozenSinceMs: number | undefined;
	for (;;) {
		const running = await findReachableServers(migration, reached);
		const nowMs = clock.monotonicMs();

		// Query the leader after checking the ports. "No leader" is final only if the other servers had already stopped,
		// because they could otherwise still elect one.
		const hasLeader = (await assertSameLeader(migration)) !== "";
		if (hasLeader || running.length > 0) frozenSinceMs = undefined;
		else {
			frozenSinceMs ??= nowMs;
			if (nowMs - frozenSinceMs >= requiredFrozenMs) return;
		}

		if (nowMs > deadlineMs)
			throw new DiscoError("MIGRATION_TIMEOUT", "waited too long for the old leader to stop accepting writes");
		await pause(pollMs, clock);
	}
}

/**
 * Queries the old leader for the current leader, and returns its own address, or an empty string if there is no leader.
 * Fails if another server is the leader, because that server may have writes that the old leader is missing.
 */
export async function assertSameLeader({ from, fromClient }: Migration): Promise<string> {
	const leader = (await fromClient.status.leader()) ?? "";
	if (leader !== "" && leader !== from.leaderAddress) throw leaderChangedError(from);
	return leader;
}

export function leaderChangedError({ node }: Migration["from"]): DiscoError {
	return new DiscoError(
		"LEADER_CHANGED",
		`${node} is no longer the leader of the old servers, so it may be missing the latest writes; start over with the address of the new leader`,
	);
}
