import { expect, it } from "vitest";
import { Activity } from "../../../lib/env/index.ts";
import { FakeClock } from "../../../lib/env/testing/index.ts";
import { silentLogger } from "../../../lib/log/index.ts";
import type { BackupState } from "../../../protocol/api/index.ts";
import type { Backup } from "../../snapshot/index.ts";
import { scheduleBackups } from "./schedule.ts";

const minuteMs = 60_000;

/** Starts a leader that saves a backup every ten minutes. */
function start(sendsAtStart = false) {
	const clock = new FakeClock();
	const world = {
		isOn: true,
		isLeader: true,
		otherServersBackupTimes: [] as number[],
		broken: "",
		command: "send",
		files: [] as Backup[],
		sent: [] as Backup[],
		state: undefined as BackupState | undefined,
	};

	scheduleBackups({
		config: () => (world.isOn ? { dir: "", intervalMs: 10 * minuteMs, retain: 3, command: world.command } : undefined),
		sendsAtStart,
		isLeader: () => world.isLeader,
		otherServersBackupTimes: () => world.otherServersBackupTimes,
		list: async () => world.files,
		async save() {
			if (world.broken === "disk") throw new Error("no space");
			const backup = { path: String(world.files.length), timeMs: clock.nowMs() };
			world.files.push(backup);
			return backup;
		},
		async send(backup) {
			if (world.broken === "command") throw new Error("status 1");
			world.sent.push(backup);
		},
		onState(state) {
			world.state = state;
		},
		clock,
		activity: new Activity(clock),
		logger: silentLogger,
	});

	return { world, clock, pass: (minutes: number) => clock.advanceAsync(minutes * minuteMs) };
}

it("saves and sends a backup in each interval, only while it leads and backups are on", async () => {
	const { world, pass } = start();
	await pass(25);
	expect(world.sent).toHaveLength(3);
	expect(world.state).toMatchObject({ newestMs: world.files.at(-1)?.timeMs, failed: "" });
	world.isLeader = false;
	await pass(20);
	Object.assign(world, { isLeader: true, isOn: false });
	await pass(20);
	expect([world.files.length, world.state]).toEqual([3, undefined]);
});

it("continues the previous leader's schedule, unless its time is in the future", async () => {
	const { world, clock, pass } = start();
	world.otherServersBackupTimes = [clock.nowMs() - 4 * minuteMs, clock.nowMs() + 1_000 * minuteMs];
	await pass(5);
	expect(world.files).toHaveLength(0);
	await pass(2);
	expect(world.files).toHaveLength(1);
});

it("reports a failed step and repeats only that one, so that retries do not push old backups out", async () => {
	const { world, pass } = start();
	world.broken = "disk";
	await pass(2);
	expect(world.state).toMatchObject({ newestMs: 0, failed: "save" });
	world.broken = "command";
	await pass(5);
	expect([world.files.length, world.state?.failed]).toEqual([1, "command"]);
	world.broken = "";
	await pass(2);
	expect([world.sent, world.state?.failed]).toEqual([world.files, ""]);
});

it("replaces backups that were deleted", async () => {
	const { world, pass } = start();
	await pass(1);
	world.files = [];
	await pass(1);
	expect(world.files).toHaveLength(1);
});

it("reports whether a command is set, also after a reload", async () => {
	const { world, pass } = start();
	await pass(1);
	expect(world.state?.hasCommand).toBe(true);

	world.command = "";
	await pass(1);
	expect(world.state).toMatchObject({ hasCommand: false, failed: "" });
});

it.each([
	["its own newest backup", -2, 1],
	["a new backup if another server has the newest", 0, 2],
])("after a start, DISCO_BACKUP_COMMAND gets %s", async (_, otherMinutes, fileCount) => {
	const { world, clock, pass } = start(true);
	world.files.push({ path: "old", timeMs: clock.nowMs() - minuteMs });
	world.otherServersBackupTimes = [clock.nowMs() + otherMinutes * minuteMs];

	await pass(2);
	expect(world.files).toHaveLength(fileCount);
	expect(world.sent).toEqual(world.files.slice(-1));
});
