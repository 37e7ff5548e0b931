import { expect, test } from "vitest";
import { FakeClock } from "../../../lib/env/testing/index.ts";
import { errorCode } from "../../../lib/errors.ts";
import { planStopOrder, waitUntilFrozen } from "./freeze.ts";

const servers = (count: number) =>
	Array.from({ length: count }, (_, at) => ({ Node: `s${at}`, Address: `10.0.0.${at}:8300` })) as never[];

test.each([
	[2, 0],
	[3, 1],
	[4, 1],
	[5, 2],
])("of %i servers, %i stop early, so that a quorum remains", (count, early) => {
	const { first, last } = planStopOrder(servers(count), "s0");
	expect([first.length, [...first, ...last]]).toEqual([early, servers(count).slice(1)]);
});

test.each([
	["the others have stopped, and there is no leader", "closed", "", 2, "frozen", "frozen"],
	["another server still runs", "open", "", 2, "waits", "waits"],
	["the leader still accepts writes", "closed", "10.0.0.9:8300", 2, "waits", "waits"],
	["another server has become the leader", "closed", "10.0.0.1:8300", 2, "LEADER_CHANGED", "LEADER_CHANGED"],
	["one server could never be reached", "closed", "", 1, "waits", "frozen"],
])("before the final snapshot: %s", async (_, port, leader, reachedCount, early, late) => {
	const clock = new FakeClock();
	const migration = {
		clock,
		portState: async () => port,
		from: { leaderAddress: "10.0.0.9:8300" },
		fromClient: { status: { leader: async () => leader } },
	};
	let outcome: string | undefined = "waits";
	void waitUntilFrozen(migration as never, { others: servers(2), reached: servers(reachedCount) })
		.then(() => "frozen", errorCode)
		.then((result) => (outcome = result));

	await clock.advanceAsync(1_000);
	expect(outcome).toBe(early);
	await clock.advanceAsync(15_000);
	expect(outcome).toBe(late);
});
