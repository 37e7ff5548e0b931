import { DiscoError } from "../../../lib/errors.ts";
import type { ServerPool } from "../../endpoints/index.ts";
import type { AdmissionRecord } from "../../state/index.ts";

const dayMs = 86_400_000;
/** An agent can return for this time after its certificate has expired. */
const absentMsMax = 365 * dayMs;
/** The record of a removed agent is kept for this time after its certificate has expired, in case some clock is wrong. */
const removedMsMin = 30 * dayMs;

/**
 * Removes the agent of a node: `markRemoved` makes all servers refuse it, and a server leaves the Raft configuration. It can be repeated after an
 * interruption. Fails with `AGENT_UNKNOWN`, and with `SERVER_LAST` for the only server that votes, because it has the last copy of the state.
 * The leader first makes another server lead, and then fails with `NO_LEADER`, so that the caller asks that one.
 */
export async function removeAgent(
	node: string,
	parts: {
		readonly admissions: readonly AdmissionRecord[];
		readonly pool: ServerPool | undefined;
		readonly markRemoved: (found: AdmissionRecord) => Promise<unknown>;
	},
): Promise<void> {
	const { admissions, pool, markRemoved } = parts;
	const named = admissions.filter((each) => each.node === node);
	const found = named.find(({ isRemoved }) => !isRemoved) ?? named.at(-1);
	if (found === undefined) throw agentUnknown(node);
	const servers = pool?.servers() ?? [];
	const server = servers.find(({ id }) => id === found.nodeId);
	if (server?.voter === true && !servers.some(({ id, voter }) => voter && id !== server.id))
		throw new DiscoError(
			"SERVER_LAST",
			`"${node}" is the only server that votes, and has the last copy of the data; add another server first: disco cluster token create server`,
		);
	if (server?.leader === true) {
		await pool?.transferLeadership(undefined);
		throw new DiscoError("NO_LEADER", "the server to remove was the leader; another one leads now. Try again", {
			retryable: true,
		});
	}
	if (!found.isRemoved) await markRemoved(found);
	if (server !== undefined) await pool?.remove(server.id);
}

export function agentUnknown(node: string): DiscoError {
	return new DiscoError(
		"AGENT_UNKNOWN",
		`no agent of this cluster has the name "${node}"; disco cluster status lists them`,
	);
}

/** Returns the agents that cannot return: the certificate of a removed one has expired, or an agent was off for too long. */
export function goneAgents(admissions: readonly AdmissionRecord[], nowMs: number): readonly AdmissionRecord[] {
	const present = admissions.filter(({ isRemoved }) => !isRemoved);
	// If this server's clock is wrong, nearly all agents seem to be gone.
	if (present.filter(({ expiresMs }) => expiresMs < nowMs).length * 2 > present.length) return [];
	return admissions.filter(({ isRemoved, expiresMs }) => expiresMs < nowMs - (isRemoved ? removedMsMin : absentMsMax));
}
