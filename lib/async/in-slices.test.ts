import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, it } from "vitest";
import { FakeClock } from "../env/testing/fake-clock.ts";
import { hurriedClock } from "../env/testing/hurried-clock.ts";
import { nodeClock } from "../node/index.ts";
import { createSlicePause, inSlices } from "./in-slices.ts";
import { type Steps, sharedSteps, withoutPause } from "./steps.ts";

/** Each step takes longer than a slice. */
function* slow(count: number, name: string, done: string[] = []): Steps<string> {
	for (let step = 0; step < count; step++) {
		for (const endMs = performance.now() + 5; performance.now() < endMs; );
		done.push(name);
		yield;
	}
	if (name === "broken") throw new Error("broken");
	return name;
}

it("returns the result of short work immediately, and throws its error", () => {
	expect(inSlices(slow(0, "a"), nodeClock)).toBe("a");
	expect(() => inSlices(slow(0, "broken"), nodeClock)).toThrow("broken");
});

it("runs one slice in each turn, however many jobs wait, and continues after an error", async () => {
	const done: string[] = [];
	const jobs = Promise.allSettled(["a", "broken", "c"].map((name) => inSlices(slow(5, name, done), nodeClock)));
	while (done.length < 15) {
		const before = done.length;
		await nextTurn();
		expect(done.length - before).toBeLessThanOrEqual(1);
	}
	expect((await jobs).map(({ status }) => status)).toEqual(["fulfilled", "rejected", "fulfilled"]);
});

it("ends a short job before a long one that began earlier", async () => {
	let isShortDone = false;
	function* untilShortIsDone(): Steps<string> {
		while (!isShortDone) yield* slow(1, "long");
		return "long";
	}
	const long = inSlices(untilShortIsDone(), nodeClock);
	await nextTurn();
	expect(await inSlices(slow(4, "short"), nodeClock)).toBe("short");
	isShortDone = true;
	expect(await long).toBe("long");
});

it("does shared steps only once, and gives every caller their result or error", async () => {
	const done: string[] = [];
	const steps = sharedSteps(slow(6, "a", done));
	expect(await Promise.all([inSlices(steps(), nodeClock), inSlices(steps(), nodeClock)])).toEqual(["a", "a"]);
	expect([withoutPause(steps()), done.length]).toEqual(["a", 6]);
	const broken = sharedSteps(slow(1, "broken"));
	for (const _ of [1, 2]) expect(() => withoutPause(broken())).toThrow("broken");
});

it("pauses a loop that awaits only when its slice is used up", async () => {
	expect(createSlicePause(new FakeClock())()).toBeUndefined();
	const slices: (() => void)[] = [];
	const paused = createSlicePause(hurriedClock((slice) => slices.push(slice)))();
	expect(slices).toHaveLength(1);
	slices[0]?.();
	await paused;
});

it("does short work in the caller's turn while a long job waits, but not that of any number of callers", () => {
	let nowMs = 0;
	const clock = { nowMs: () => 0, monotonicMs: () => nowMs, after: () => ({ cancel() {} }) };
	function* lasting(ms: number): Steps<string> {
		for (let step = 0; step < ms; step++) {
			yield;
			nowMs++;
		}
		return "done";
	}
	expect(inSlices(lasting(100), clock)).toBeInstanceOf(Promise);
	const results = Array.from({ length: 50 }, () => inSlices(lasting(2), clock));
	expect(results.filter((result) => result === "done")).toHaveLength(10);
});
