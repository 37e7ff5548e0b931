import { expect, test } from "vitest";
import { FakeClock, fakeRandom } from "../env/testing/index.ts";
import { Backoff, backoffMs, withJitter } from "./backoff.ts";

const limits = { firstMs: 100, maxMs: 500 };

test("delays double up to the limit, and start again after a reset", () => {
	const backoff = new Backoff(limits);

	expect(Array.from({ length: 5 }, () => backoff.nextMs())).toEqual([100, 200, 400, 500, 500]);

	backoff.reset();
	expect(backoff.nextMs()).toBe(100);
});

test("any number of failures gives a delay within the limits", () => {
	expect(backoffMs(limits, 0)).toBe(100);
	expect(backoffMs(limits, 1e6)).toBe(500);
	expect(backoffMs({ firstMs: 0, maxMs: 500 }, 1e6)).toBe(0);
	expect(backoffMs({ firstMs: 100, maxMs: 30 }, 1)).toBe(30);
});

test("jitter only shortens a delay, by up to its share", () => {
	const random = fakeRandom(1);
	const delays = Array.from({ length: 200 }, () => withJitter(1_000, 0.25, random));

	expect(Math.min(...delays)).toBeGreaterThan(750);
	expect(Math.min(...delays)).toBeLessThan(760);
	expect(Math.max(...delays)).toBeLessThanOrEqual(1_000);
});

test("a wait ends after the delay, or when it is aborted", async () => {
	const clock = new FakeClock();
	const backoff = new Backoff(limits);
	const stop = new AbortController();

	const first = backoff.wait(clock);
	expect(clock.nextDueMs).toBe(100);
	clock.runNext();
	await first;

	const second = backoff.wait(clock, stop.signal);
	expect(clock.nextDueMs).toBe(300);
	stop.abort();
	await second;
	expect(clock.pendingCount).toBe(0);
});
