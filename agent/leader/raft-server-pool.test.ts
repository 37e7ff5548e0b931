import { expect, it, vi } from "vitest";
import type { Clock } from "../../lib/env/index.ts";
import { FakeClock, FakeDisk, fakeRandom } from "../../lib/env/testing/index.ts";
import { RaftLog } from "../raft/index.ts";
import { createRaftServerPool } from "./raft-server-pool.ts";

it("counts the stable time of a server from now when the clock was set back", () => {
	let nowMs = 5_000_000;
	const server = { id: "1", address: "10.0.0.1:8300", voter: true };
	type Dependencies = Parameters<typeof createRaftServerPool>[0];

	const pool = createRaftServerPool({
		log: {
			state: () => ({ term: 1 }),
			termAt: () => 1,
			cluster: () => ({ commitIndex: 5, configuration: { servers: [server] }, leader: server, followers: [] }),
		} as unknown as Dependencies["log"],
		members: () => new Map([["1", { status: "alive" }]]) as unknown as ReturnType<Dependencies["members"]>,
		limits: () => ({ lastContactThresholdMs: 200, maxTrailingLogs: 250 }) as ReturnType<Dependencies["limits"]>,
		heartbeatPauseMs: 200,
		clock: { nowMs: () => nowMs, monotonicMs: () => 0 } as unknown as Clock,
	});
	const since = () => pool.health().map(({ stableSinceMs }) => stableSinceMs);

	expect(since()).toEqual([5_000_000]);
	nowMs = 6_000_000;
	expect(since()).toEqual([5_000_000]);

	nowMs = 1_000;
	expect(since()).toEqual([1_000]);
});

it("removes a server whose addition is not committed yet", async () => {
	const clock = new FakeClock();
	const self = { id: "a", address: "a:8300" };
	const log = new RaftLog({
		self,
		clock,
		disk: new FakeDisk(),
		dir: "raft",
		random: fakeRandom(1),
		machine: { apply: () => undefined, snapshot: () => [], restore: async () => undefined },
		transport: { call: () => Promise.reject(new Error("down")) },
		timings: {
			heartbeatTimeoutMs: 1000,
			electionTimeoutMs: 1000,
			leaderLeaseTimeoutMs: 500,
			commitTimeoutMs: 50,
			callTimeoutMs: 10_000,
		},
	});

	await log.start();
	log.bootstrap({ servers: [{ ...self, voter: true }] });
	await clock.advanceAsync(5_000);

	const pool = createRaftServerPool({ log, members: () => new Map(), clock } as unknown as Parameters<
		typeof createRaftServerPool
	>[0]);
	const changes = Promise.all([
		log.changeConfiguration({ kind: "add-non-voter", id: "b", address: "b:8300" }),
		pool.remove("b"),
	]);

	await Promise.all([changes, clock.advanceAsync(1_000)]);
	expect(log.cluster().configuration.servers.map(({ id }) => id)).toEqual(["a"]);
	await log.close();
});

it("the last voter cannot be removed", async () => {
	const servers = [
		{ id: "a", address: "a:1", voter: true },
		{ id: "b", address: "b:1", voter: false },
	];
	const log = { cluster: () => ({ configuration: { servers }, followers: [] }), changeConfiguration: vi.fn() };
	const pool = createRaftServerPool({ log, members: () => new Map(), clock: new FakeClock() } as never);
	await expect(pool.remove("a")).rejects.toHaveProperty("code");
	expect(log.changeConfiguration).not.toHaveBeenCalled();
});
