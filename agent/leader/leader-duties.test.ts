import { expect, it } from "vitest";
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
