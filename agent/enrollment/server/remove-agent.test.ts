import { expect, test } from "vitest";
import type { DiscoError } from "../../../lib/errors.ts";
import type { AdmissionRecord } from "../../state/index.ts";
import { findExpiredAgents, removeAgent } from "./remove-agent.ts";

const agent = (nodeId: string, fields = {}) => ({ node: "n1", nodeId, isRemoved: false, ...fields }) as AdmissionRecord;
const server = (id: string, fields = {}) => ({ id, voter: true, leader: false, ...fields });
const gone = { isRemoved: true };

test.each([
	["an unknown name", [agent("a", { node: "n2" })], [], ["AGENT_UNKNOWN"]],
	["a client", [agent("a")], [server("b")], ["mark a"]],
	["the current agent of a reused name", [agent("x", gone), agent("a"), agent("y", gone)], [], ["mark a"]],
	["a follower", [agent("a")], [server("a"), server("b")], ["mark a", "remove a"]],
	["a server without a vote", [agent("a")], [server("a", { voter: false })], ["mark a", "remove a"]],
	["the only voter", [agent("a")], [server("a"), server("b", { voter: false })], ["SERVER_LAST"]],
	["the leader", [agent("a")], [server("a", { leader: true }), server("b")], ["transfer", "NO_LEADER", "may retry"]],
	[
		"after an interruption",
		[agent("x", gone), agent("y", gone), agent("a", gone)],
		[server("a"), server("b")],
		["remove a"],
	],
])("removing %s", async (_, admissions, servers, expected) => {
	const steps: unknown[] = [];
	const pool = {
		servers: () => servers,
		transferLeadership: async () => steps.push("transfer"),
		remove: async (id: string) => steps.push(`remove ${id}`),
	};
	const markRemoved = async ({ nodeId }: AdmissionRecord) => steps.push(`mark ${nodeId}`);

	await removeAgent("n1", { admissions, pool: pool as never, markRemoved }).catch(({ code, retryable }: DiscoError) =>
		steps.push(code, ...(retryable ? ["may retry"] : [])),
	);
	expect(steps).toEqual(expected);
});

test.each([
	["an agent that has been away for over a year", [-366, 1], [], ["-366"]],
	["no agent that may still return", [-365, 1], [], []],
	["nobody if most agents seem expired, because the clock may be wrong", [-366, -1, 1], [-31], []],
	["an agent although others expire right now", [-366, 0, 0], [], ["-366"]],
	["a removed agent only when its certificate has long expired", [1], [-31, -30, -1], ["-31"]],
])("forgets %s", (_, activeDays, removedDays, expected) => {
	const expiring = (fields: object) => (days: number) =>
		agent(String(days), { expiresMs: days * 86_400_000, ...fields });
	const admissions = [...activeDays.map(expiring({})), ...removedDays.map(expiring(gone))];
	expect(findExpiredAgents(admissions, 0).map(({ nodeId }) => nodeId)).toEqual(expected);
});
