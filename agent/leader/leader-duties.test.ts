import { expect, it, vi } from "vitest";
import { Activity } from "../../lib/env/index.ts";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { silentLogger } from "../../lib/log/index.ts";
import { startLeaderDuties } from "./leader-duties.ts";

it("registers the members again immediately after a snapshot was restored, and removes no node of it for a minute", async () => {
	const clock = new FakeClock();
	const calls: string[] = [];
	const duties = startLeaderDuties({
		leadership: { isLeader: () => true, observe: () => undefined },
		members: () => [{ name: "s1", address: "10.0.0.1", port: 8301, tags: {}, status: "alive" }],
		isHealthManaged: () => true,
		catalog: {
			reconcile: async ({ name }) => void calls.push(name),
			removeExpelled: async () => {},
			removeNonMembers: async () => void calls.push("remove"),
		},
		dependsOnOthers: () => false,
		clock,
		activity: new Activity(clock),
		logger: silentLogger,
	});

	await clock.advanceAsync(59_000);
	expect(calls).toEqual(["s1"]);
	duties.onRestored();
	await clock.advanceAsync(10);
	expect(calls).toEqual(["s1", "s1"]);

	await clock.advanceAsync(59_000);
	expect(calls).toEqual(["s1", "s1"]);
	await clock.advanceAsync(4_000);
	expect(calls).toEqual(["s1", "s1", "s1", "remove"]);

	duties.close();
});

it.each(["lost its leadership", "closed"])("a server that has %s changes neither servers nor catalog", async (what) => {
	const clock = new FakeClock();
	const [change, observers] = [vi.fn(async () => {}), [] as ((isLeader: boolean) => void)[]];
	const member = { name: "s2", address: "10.0.0.2", port: 8301, tags: {}, status: "left" } as const;
	let isLeader = true;
	const duties = startLeaderDuties({
		leadership: { isLeader: () => isLeader, observe: (observer) => void observers.push(observer) },
		members: () => [member],
		isHealthManaged: () => true,
		catalog: { reconcile: change, removeExpelled: change, removeNonMembers: change },
		raft: { leadershipChanged() {}, begin: change, left: () => void change(), checkServers: change, cleanUp: change },
		dependsOnOthers: () => true,
		clock,
		activity: new Activity(clock),
		logger: silentLogger,
	});

	if (what === "closed") duties.close();
	else isLeader = false;
	duties.changed(member);
	await clock.advanceAsync(5_000);
	for (const observer of observers) observer(isLeader);
	expect([change.mock.calls, clock.pendingCount]).toEqual([[], 0]);
});
