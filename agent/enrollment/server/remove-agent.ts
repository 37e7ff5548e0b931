import { DiscoError } from "../../../lib/errors.ts";
import type { ServerPool } from "../../endpoints/index.ts";
import type { AdmissionRecord } from "../../state/index.ts";

const dayMs = 86_400_000;
/** An agent can still rejoin for this long after its certificate has expired. */
const absentMsMax = 365 * dayMs;
/** A removed agent's record is kept for this long after its certificate has expired, in case a clock is wrong. */
const removedMsMin = 30 * dayMs;

/**
 * Removes a node's agent from the cluster. It calls `markRemoved`, which makes all servers reject the agent, and if the
 * agent is a server, also removes it from the Raft configuration. It is safe to retry after an interruption.
 *
 * Fails with `AGENT_UNKNOWN`, or with `SERVER_LAST` for the only voting server, because that server has the last copy
 * of the state. If the node is the leader, it transfers leadership and then fails with `NO_LEADER`, so that the caller
 * retries on the new leader.
 */
export async function removeAgent(
	node: string,
	deps: {
		readonly admissions: readonly AdmissionRecord[];
		readonly pool: ServerPool | undefined;
		readonly markRemoved: (admission: AdmissionRecord) => Promise<unknown>;
	},
): Promise<void> {
	const { admissions, pool, markRemoved } = deps;
	const withName = admissions.filter((each) => each.node === node);
	// Fall back to a record that is already marked as removed, so that an interrupted removal can be completed.
	const admission = withName.find(({ isRemoved }) => !isRemoved) ?? withName.at(-1);
	if (admission === undefined) throw unknownAgentError(node);

	const servers = pool?.servers() ?? [];
	const server = servers.find(({ id }) => id === admission.nodeId);
	const isOnlyVoter = server?.voter === true && !servers.some(({ id, voter }) => voter && id !== server.id);
	if (isOnlyVoter)
		throw new DiscoError(
			"SERVER_LAST",
			`"${node}" is the only voting server and has the last copy of the data; add another server first: disco cluster token create server`,
		);

	if (server?.leader === true) {
		await pool?.transferLeadership(undefined);
		throw new DiscoError("NO_LEADER", "the server to remove was the leader and has transferred leadership; try again", {
			retryable: true,
		});
	}

	if (!admission.isRemoved) await markRemoved(admission);
	if (server !== undefined) await pool?.remove(server.id);
}

export function unknownAgentError(node: string): DiscoError {
	return new DiscoError(
		"AGENT_UNKNOWN",
		`no agent of this cluster has the name "${node}"; to list the agents, run: disco cluster status`,
	);
}

/**
 * Returns the agents that can never rejoin: removed agents whose certificates have expired, and agents that have been
 * offline for too long.
 */
export function findExpiredAgents(admissions: readonly AdmissionRecord[], nowMs: number): readonly AdmissionRecord[] {
	// If most agents seem to have expired, this server's clock is probably wrong, so do not report any.
	const active = admissions.filter(({ isRemoved }) => !isRemoved);
	const expiredCount = active.filter(({ expiresMs }) => expiresMs < nowMs).length;
	if (expiredCount * 2 > active.length) return [];

	return admissions.filter(({ isRemoved, expiresMs }) => {
		const graceMs = isRemoved ? removedMsMin : absentMsMax;
		return expiresMs < nowMs - graceMs;
	});
}
