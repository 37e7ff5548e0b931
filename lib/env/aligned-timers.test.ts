import { expect, test } from "vitest";
import { afterAbout } from "./aligned-timers.ts";
import { FakeClock } from "./testing/index.ts";

test("tasks that begin a little before and after a beat run together, a whole delay later", () => {
	const clock = new FakeClock();
	const startMs = clock.monotonicMs();
	const calledMs: number[] = [];
	for (const stepMs of [499, 1, 200]) {
		clock.advance(stepMs);
		afterAbout(500, clock, () => calledMs.push(clock.monotonicMs() - startMs));
	}
	clock.advance(2_000);
	expect(calledMs).toEqual([1_000, 1_000, 1_000]);
});
