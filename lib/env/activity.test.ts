import { expect, it } from "vitest";
import { Activity } from "./activity.ts";
import { FakeClock } from "./testing/index.ts";

it("a loop slows down to its beat, and an event brings it back immediately", async () => {
	const [clock, ended] = [new FakeClock(), new AbortController()];
	const activity = new Activity(clock);
	const polledMs: number[] = [];
	const loop = async () => {
		while (!ended.signal.aborted) {
			polledMs.push(clock.monotonicMs());
			await activity.pause({ activeMs: 4_000, idleMs: 30_000 }, ended.signal);
		}
	};
	const running = loop();

	await clock.advanceAsync(61_000);
	expect(polledMs.splice(0)).toEqual([0, 4_000, 8_000, 12_000, 30_000, 60_000]);

	activity.wakeOnce();
	await clock.advanceAsync(9_000);
	expect(polledMs.splice(0)).toEqual([61_000]);

	activity.notify();
	await clock.advanceAsync(20_000);
	expect(polledMs).toEqual([70_000, 74_000, 78_000, 82_000, 90_000]);

	ended.abort();
	await running;
	expect(clock.pendingCount).toBe(0);
});
