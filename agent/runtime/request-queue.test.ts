import { expect, it } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { createCpuClock } from "./request-queue.ts";

it("counts the process's CPU time, but no more than the elapsed time while several threads are busy", () => {
	const clock = new FakeClock();
	let processMs = 0;
	const usedMs = createCpuClock(clock, () => processMs);
	clock.advance(100);
	processMs += 30;
	expect(usedMs()).toBe(30);
	clock.advance(100);
	processMs += 700;
	expect(usedMs()).toBe(130);
});

it("does not measure more often than every ten milliseconds", () => {
	const clock = new FakeClock();
	let measured = 0;
	const usedMs = createCpuClock(clock, () => measured++);
	clock.advance(20);
	for (let each = 0; each < 10; each++) usedMs();
	expect(measured).toBe(2);
});
