import { expect, onTestFinished, test } from "vitest";
import { FakeClock } from "../lib/env/testing/index.ts";
import { Reconciler } from "./reconcile.ts";

function start(lifeMs = Infinity) {
	const clock = new FakeClock();
	const seen = { compiles: 0, comparisons: 0, retries: 0, difference: undefined as string | undefined };
	const steps = {
		desiredState() {
			seen.compiles++;
			return { expiresAtMs: clock.monotonicMs() + lifeMs };
		},
		apply(_desired: unknown, isRetry: boolean) {
			if (isRetry) seen.retries++;
		},
		difference() {
			seen.comparisons++;
			return seen.difference;
		},
	};
	const reconciler = new Reconciler(steps, clock);
	const stop = new AbortController();
	const running = reconciler.run(stop.signal);

	onTestFinished(() => {
		stop.abort();
		return running;
	});

	return { clock, seen, reconciler };
}

test("sleeps while nothing changes, and compiles inputs that arrive together once", async () => {
	const { clock, seen, reconciler } = start();
	await clock.advanceAsync(3_600_000);
	expect(seen).toMatchObject({ compiles: 1, comparisons: 1 });

	reconciler.inputChanged();
	reconciler.inputChanged();
	await clock.advanceAsync(3_600_000);
	expect(seen).toMatchObject({ compiles: 2, comparisons: 2, retries: 0 });
});

test("compiles again when the state expires", async () => {
	const { clock, seen } = start(10_000);
	await clock.advanceAsync(25_000);
	expect(seen.compiles).toBe(3);
});

test("retries with backoff until the states are equal, and reports a difference that lasts", async () => {
	const { clock, seen, reconciler } = start();
	seen.difference = "refused";
	reconciler.wake();
	await clock.advanceAsync(10_000);
	expect([seen.retries, reconciler.lastingDifference]).toEqual([3, undefined]);
	await clock.advanceAsync(90_000);
	expect([seen.retries, reconciler.lastingDifference]).toEqual([7, "refused"]);

	seen.difference = undefined;
	await clock.advanceAsync(600_000);
	expect([seen.retries, seen.compiles, reconciler.lastingDifference]).toEqual([7, 1, undefined]);
});
