import { expect, it } from "vitest";
import { Activity } from "./activity.ts";
import { FakeClock } from "./testing/index.ts";

/** Runs a chore that sleeps with `sleep`. `runsIn` advances the clock, and returns the times of the chore's runs. */
function startChore(sleep: (activity: Activity, signal: AbortSignal, nowMs: number) => Promise<void>) {
	const [clock, ended] = [new FakeClock(), new AbortController()];
	const activity = new Activity(clock);
	const runsMs: number[] = [];
	const loop = async () => {
		while (!ended.signal.aborted) {
			runsMs.push(clock.monotonicMs());
			await sleep(activity, ended.signal, clock.monotonicMs());
		}
	};
	const running = loop();

	const runsIn = (ms: number) => clock.advanceAsync(ms).then(() => runsMs.splice(0));
	async function stop(): Promise<void> {
		ended.abort();
		await running;
		expect(clock.pendingCount).toBe(0);
	}
	return { activity, runsIn, stop };
}

it("a pause lasts until the idle tick, and an event ends it immediately", async () => {
	const { activity, runsIn, stop } = startChore((each, signal) => each.pause(4_000, signal));
	expect(await runsIn(61_000)).toEqual([0, 4_000, 8_000, 12_000, 30_000, 60_000]);

	activity.statusChanged();
	expect(await runsIn(9_000)).toEqual([]);

	activity.notify();
	expect(await runsIn(20_000)).toEqual([70_000, 74_000, 78_000, 82_000, 90_000]);
	await stop();
});

it("an idle process skips the ticks of a chore, and an event resumes them", async () => {
	const { activity, runsIn, stop } = startChore((each, signal) => each.waitForTick(5_000, signal));
	expect(await runsIn(61_000)).toEqual([0, 5_000, 10_000, 30_000, 60_000]);

	activity.notify();
	expect(await runsIn(30_000)).toEqual([65_000, 70_000, 75_000, 90_000]);
	await stop();
});

it.each([
	["pause", [30_000, 42_000]],
	["waitForTick", [30_000, 40_000, 45_000]],
] as const)("%s does not sleep past the time at which work is due", async (method, expected) => {
	const { runsIn, stop } = startChore((each, signal, nowMs) =>
		each[method](5_000, signal, nowMs < 42_000 ? { dueInMs: 42_000 - nowMs } : {}),
	);
	await runsIn(20_000);
	expect(await runsIn(39_000)).toEqual(expected);
	await stop();
});

it.each(["pause", "waitForTick"] as const)("%s keeps the interval of a chore that has work", async (method) => {
	const { runsIn, stop } = startChore((each, signal) => each[method](5_000, signal, { hasWork: true }));
	expect(await runsIn(60_000)).toHaveLength(13);
	await stop();
});
