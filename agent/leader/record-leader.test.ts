import { expect, test } from "vitest";
import { Activity } from "../../lib/env/index.ts";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { silentLogger } from "../../lib/log/index.ts";
import { leaderlessSinceMs } from "../../protocol/api/timeline.ts";
import { createStateMachine } from "../fsm/index.ts";
import { StateStore } from "../state/index.ts";
import { recordLeader } from "./record-leader.ts";

/** Simulates the server s1, whose timeline got its first entry at second 0. */
function setUp({ isCluster = false } = {}) {
	const clock = new FakeClock();
	const store = new StateStore({ wakeSlices: () => undefined, hashSecret: String });
	const machine = createStateMachine(store);
	const beginMs = clock.nowMs();
	const world = { leader: "s1", isCluster, storedContactMs: beginMs, failures: 0, jumpMs: 0 };
	let index = 10;
	const observers: ((isLeader: boolean) => void)[] = [];

	const write = () =>
		store.kvWrite(
			++index,
			{ operation: "set", key: `k${index}`, value: new Uint8Array(), flags: 0n },
			{ timeMs: clock.nowMs(), author: "" },
		);
	write();

	const ownClock = {
		nowMs: () => clock.nowMs() + world.jumpMs,
		monotonicMs: () => clock.monotonicMs(),
		after: (ms: number, callback: () => void) => clock.after(ms, callback),
	};
	const start = () =>
		recordLeader({
			node: "s1",
			store,
			async propose(command) {
				if (world.failures-- > 0) throw new Error("the disk is full");
				machine.apply(++index, command);
			},
			leadership: { isLeader: () => world.leader === "s1", observe: (observer) => void observers.push(observer) },
			isFollowing: () => world.leader === "s2",
			hasOtherServers: () => world.isCluster,
			dependsOnOthers: () => world.isCluster,
			storedContactMs: world.storedContactMs,
			async storeContact(atMs) {
				world.storedContactMs = atMs;
			},
			clock: ownClock,
			activity: new Activity(clock),
			logger: silentLogger,
		});

	const elect = (leader: string) => {
		world.leader = leader;
		for (const observer of observers) observer(leader === "s1");
	};
	const pass = (seconds: number) => clock.advanceAsync(seconds * 1_000);
	/** Returns the second of each leader's entry, after the second at which the time without a leader began. */
	const entries = () =>
		store.timeline({ limit: 10, kinds: ["leader"] }).value.changes.map(({ timeMs, note = "" }) => {
			const sinceMs = leaderlessSinceMs({ Kind: "leader", Note: note });
			return [sinceMs ?? [], timeMs].flat().map((ms) => (ms - beginMs) / 1_000);
		});
	return { world, start, elect, pass, write, entries };
}

test.each([
	[9, []],
	[10, [[3_612, 3_622]]],
	[600, [[3_612, 4_212]]],
])("a single server that rests for an hour and is then off for %d s records %j", async (seconds, expected) => {
	const { start, pass, entries } = setUp();
	const stop = start();
	await pass(3_612);
	await stop();

	await pass(seconds);
	start();
	await pass(3_600);
	expect(entries()).toEqual(expected);
});

test("a single server records the time for which its machine was suspended", async () => {
	const { world, start, pass, entries } = setUp();
	start();
	await pass(90);
	world.jumpMs = 600_000;
	await pass(120);
	expect(entries()).toEqual([[90, 720]]);
});

test("a server that others join later does not claim to have become the leader then", async () => {
	const { world, start, pass, entries } = setUp();
	start();
	await pass(100);
	world.isCluster = true;
	await pass(100);
	expect(entries()).toEqual([]);
});

test.each([
	[8, [[112]]],
	[15, [[100, 119]]],
])("a follower that leads after %d s without a leader records %j", async (seconds, expected) => {
	const { world, start, elect, pass, entries } = setUp({ isCluster: true });
	world.leader = "s2";
	start();
	await pass(104);
	elect("");
	await pass(seconds);
	elect("s1");
	await pass(100);

	// A short break of the same leader is no change.
	elect("");
	await pass(3);
	elect("s1");
	await pass(100);
	expect(entries()).toEqual(expected);
});

test("a server that was off does not cover what the other servers have recorded", async () => {
	const { start, pass, write, entries } = setUp({ isCluster: true });
	await pass(500);
	write();
	await pass(100);
	start();
	await pass(100);
	expect(entries()).toEqual([[500, 600]]);
});

test("a failed write is repeated until it succeeds", async () => {
	const { world, start, pass, entries } = setUp();
	world.failures = 1;
	await pass(600);
	start();
	await pass(100);
	expect(entries()).toEqual([[0, 605]]);
});
