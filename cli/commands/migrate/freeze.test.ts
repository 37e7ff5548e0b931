import { expect, test } from "vitest";
import { FakeClock } from "../../../lib/env/testing/index.ts";
import { errorCode } from "../../../lib/errors.ts";
import { planStopOrder, readLogEnd, waitUntilFrozen, waitUntilStopped } from "./freeze.ts";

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

/** Returns a clock on which each pause takes a second and ends immediately. */
function createJumpingClock() {
	let nowMs = 0;
	const after = (_: number, callback: () => void) => {
		nowMs += 1_000;
		queueMicrotask(callback);
		return { cancel() {} };
	};
	return { monotonicMs: () => nowMs, after };
}

test.each([
	[5_000, undefined, 5_000],
	[Infinity, "MIGRATION_TIMEOUT", 601_000],
])("both waits end if the servers stop after %d ms: %s", async (stopMs, code, endMs) => {
	const waits = [
		(migration: never) => waitUntilStopped(migration, servers(2)),
		(migration: never) => waitUntilFrozen(migration, { others: servers(2), reached: servers(2) }),
	];
	for (const wait of waits) {
		const clock = createJumpingClock();
		const portState = async () => (clock.monotonicMs() < stopMs ? "open" : "closed");
		const migration = { clock, portState, from: {}, fromClient: { status: { leader: async () => undefined } } };
		expect([await wait(migration as never).catch(errorCode), clock.monotonicMs()]).toEqual([code, endMs]);
	}
});

test.each([
	[{ raft: { last_log_term: "3", term: "4", applied_index: "9" } }, "3", "9"],
	[{ raft: { term: "4", applied_index: "9" } }, "4", "9"],
	[undefined, "", ""],
])("reads the end of the log from %j", async (Stats, term, appliedIndex) => {
	const migration = { fromClient: { agent: { self: async () => ({ Stats }) } } };
	expect(await readLogEnd(migration as never)).toEqual({ term, appliedIndex });
});
