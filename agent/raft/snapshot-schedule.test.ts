import { expect, it } from "vitest";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { SnapshotSchedule } from "./snapshot-schedule.ts";

/** Returns a schedule whose last snapshot took a second, and after which 16,384 entries were applied. */
async function afterSnapshot(snapshotAfterEntries?: number) {
	const clock = new FakeClock();
	const schedule = new SnapshotSchedule({ clock, snapshotAfterEntries });
	schedule.snapshotStarted();
	await clock.advance(1_000);
	schedule.snapshotFinished();
	for (let count = 0; count < 16_384; count++) schedule.applied(100);
	return { clock, schedule };
}

it("lets snapshots take at most a tenth of the time", async () => {
	const { clock, schedule } = await afterSnapshot();
	await clock.advance(8_999);
	expect(schedule.isDue).toBe(false);
	await clock.advance(1);
	expect(schedule.isDue).toBe(true);
	schedule.snapshotStarted();
	expect(schedule.isDue).toBe(false);
});

it("does not wait if the log has grown by 64 MiB", async () => {
	const { schedule } = await afterSnapshot();
	schedule.applied(64 * 1024 * 1024);
	expect(schedule.isDue).toBe(true);
});

it("does not wait if the number of entries is configured", async () => {
	expect((await afterSnapshot(16_384)).schedule.isDue).toBe(true);
	expect((await afterSnapshot(16_385)).schedule.isDue).toBe(false);
});
