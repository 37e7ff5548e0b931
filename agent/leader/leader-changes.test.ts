import { expect, it } from "vitest";
import { Activity } from "../../lib/env/index.ts";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { countLeaderChanges } from "./leader-changes.ts";

it("counts new leaders and new terms of the last ten minutes, not the first leader or a pause", async () => {
	const clock = new FakeClock();
	let leader: { address: string; term: number } | undefined;
	const changes = countLeaderChanges(
		() => leader,
		() => false,
		{ clock, activity: new Activity(clock) },
	);

	const become = async (next: typeof leader) => {
		leader = next;
		await clock.advanceAsync(1_000);
	};

	await become({ address: "a", term: 1 });
	await become(undefined);
	await become({ address: "a", term: 1 });
	expect(changes.count()).toBe(0);

	await become({ address: "b", term: 2 });
	await become({ address: "b", term: 3 });
	expect(changes.count()).toBe(2);

	await clock.advanceAsync(10 * 60_000);
	expect(changes.count()).toBe(0);
	changes.close();
});
