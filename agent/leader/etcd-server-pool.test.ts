import { expect, it } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { dataFormat } from "../fsm/index.ts";
import type { ServerMember } from "../gossip/pool/server-member.ts";
import type { LogState } from "../raft/index.ts";
import { createEtcdServerPool, type ServerReport } from "./etcd-server-pool.ts";

const member = (id: string, status: ServerMember["status"] = "alive") =>
	({ id, name: `s${id}`, address: `${id}:8300`, status, version: "1.14.4", dataFormat }) as ServerMember;

function poolOf(members: readonly ServerMember[], reports: Readonly<Record<string, Partial<ServerReport>>> = {}) {
	const current = { appliedIndex: 1_000, term: 7, lastContactMs: 0 };
	const pool = (compat: boolean) =>
		createEtcdServerPool({
			self: { id: "1", address: "1:8300", node: "s1" },
			log: {
				state: () => ({ ...current, lastIndex: 1_000 }) as LogState,
				leader: () => ({ id: "1", address: "1:8300" }),
				transferLeadership: async () => undefined,
			},
			members: () => new Map(members.map((each) => [each.id, each])),
			reports: new Map(Object.entries(reports).map(([id, report]) => [id, { ...current, ...report }])),
			limits: () => ({ lastContactThresholdMs: 200, maxTrailingLogs: 250 }),
			compat,
			clock: new FakeClock(),
		});
	return pool;
}

it("shows the servers of the pool as voters, also before the pool is open", () => {
	expect(poolOf([])(false).servers()).toEqual([{ id: "1", node: "s1", address: "1:8300", leader: true, voter: true }]);
	const servers = poolOf([member("1"), member("2"), member("3", "failed"), member("4", "left")])(false).servers();
	expect(servers.map(({ id, leader, voter }) => [id, leader, voter])).toEqual([
		["1", true, true],
		["2", false, true],
		["3", false, true],
	]);
});

it("judges the servers by gossip and by what they have applied", () => {
	const members = [member("1"), member("2"), member("3"), member("4"), member("5", "failed"), member("6")];
	const reports = { 2: {}, 3: { appliedIndex: 700 }, 4: { lastContactMs: 60_000 }, 5: {} };
	const health = poolOf(members, reports)(false).health();
	expect(health.filter(({ healthy }) => healthy).map(({ id }) => id)).toEqual(["1", "2"]);
});

it("says that all servers but one may fail, except to Consul's tools", () => {
	const pool = poolOf([member("1"), member("2"), member("3")]);
	expect([0, 1, 3].map((count) => pool(false).failureTolerance?.(count))).toEqual([0, 0, 2]);
	expect(pool(true).failureTolerance).toBeUndefined();
});

it("refuses to remove a vote", async () => {
	await expect(poolOf([])(false).remove("2")).rejects.toMatchObject({ code: "PEERS_NOT_VOTING" });
});
