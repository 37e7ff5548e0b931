import { expect, test } from "vitest";
import { pause } from "../env/index.ts";
import { FakeClock } from "../env/testing/index.ts";
import { Backoff } from "./backoff.ts";
import { keepRunning } from "./restart-loop.ts";

test("restarts with backoff, which only a stable run resets, and reports no failure after the stop", async () => {
	const clock = new FakeClock();
	const stop = new AbortController();
	const lengthsMs = [0, 0, 60, 100, 0];
	const events: unknown[] = [];

	const ended = keepRunning(
		{
			run: () => pause(lengthsMs.shift() ?? 1e6, clock, stop.signal).then(() => "broken"),
			onFailure: (_failure, delayMs) => events.push(delayMs),
			backoff: new Backoff({ firstMs: 10, maxMs: 30 }),
			stableMs: 100,
			recovery: { afterMs: 50, onRecovered: () => events.push("recovered") },
		},
		clock,
		stop.signal,
	);
	await clock.advanceAsync(1_000);
	stop.abort();
	await ended;

	expect(events).toEqual([10, 20, "recovered", 30, "recovered", 10, 20, "recovered"]);
	expect(clock.pendingCount).toBe(0);
});
