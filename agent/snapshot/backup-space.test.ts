import { mkdtempSync, readdirSync, rmSync, statSync, truncateSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { errorCode } from "../../lib/errors.ts";
import { createStateMachine } from "../fsm/index.ts";
import { StateStore } from "../state/index.ts";
import { openBackupDirectory } from "./backup-directory.ts";

const mebibyte = 1024 ** 2;
let dir: string;
beforeEach(() => {
	dir = mkdtempSync(join(tmpdir(), "disco-backups-"));
});
afterEach(() => rmSync(dir, { recursive: true }));

const nameAt = (hour: number) => `s1-19700101T0${hour}0000Z.snap`;
const emptyStateAt = (hour: number) => ({
	head: { index: 9, term: 1, nowMs: hour * 3_600_000 },
	state: createStateMachine(new StateStore({ wakeSlices: (slice) => slice(), hashSecret: String })).snapshot(),
});

/** Creates backups of 10 MiB each. They are sparse files, and take no real space. */
function createBackups(hours: readonly number[]): void {
	for (const path of hours.map((hour) => join(dir, nameAt(hour)))) {
		writeFileSync(path, "");
		truncateSync(path, 10 * mebibyte);
	}
}

const usedBytes = () => readdirSync(dir).reduce((sum, name) => sum + statSync(join(dir, name)).size, 0);

test.each([
	// A disk of 200 MiB keeps 100 MiB free, and a large one 1,024 MiB.
	["nothing while there is room", 200, 101, [1, 2, 3], [1, 2, 3, 5]],
	["only the oldest if that is enough", 200, 95, [1, 2, 3], [2, 3, 5]],
	["all but the newest", 200, 85, [1, 2, 3], [3, 5]],
	["nothing if the newest would have to go too", 200, 75, [1, 2, 3], "refused"],
	["never the only backup", 200, 95, [1], "refused"],
	["nothing on a large disk with more than the reserve", 100_000, 1_025, [1, 2], [1, 2, 5]],
	["the oldest on a large disk with less", 100_000, 1_020, [1, 2], [2, 5]],
])("to make room, a backup removes %s", async (_, sizeMebibytes, freeMebibytes, before, after) => {
	createBackups(before);
	const availableBytes = freeMebibytes * mebibyte + usedBytes();
	const measure = async () => ({ sizeBytes: sizeMebibytes * mebibyte, freeBytes: availableBytes - usedBytes() });

	const outcome = await openBackupDirectory(dir, "s1", measure)
		.add(emptyStateAt(5), 24)
		.then(() => "written", errorCode);

	expect(outcome).toBe(typeof after === "string" ? "BACKUP_NO_SPACE" : "written");
	expect(readdirSync(dir)).toEqual((typeof after === "string" ? before : after).map(nameAt));
});

/** A disk of 200 MiB on which `spareBytes` are free beyond its reserve. */
function diskWith(spareBytes: number) {
	const availableBytes = 100 * mebibyte + spareBytes + usedBytes();
	return vi.fn(async () => ({ sizeBytes: 200 * mebibyte, freeBytes: availableBytes - usedBytes() }));
}

/**
 * Adds a backup that fails after `count` pieces of 1,000 bytes. Returns the error's code, and the largest use of space.
 */
async function addPieces(count: number, measure: ReturnType<typeof diskWith>) {
	let peakBytes = 0;
	function* state() {
		for (let at = 0; at < count; at++) {
			yield new Uint8Array(1_000);
			peakBytes = usedBytes();
		}
		throw Object.assign(new Error(), { code: "ENDED" });
	}

	const adding = openBackupDirectory(dir, "s1", measure).add({ ...emptyStateAt(5), state: state() }, 24);
	return { code: await adding.catch(errorCode), peakBytes };
}

test.each([
	[1_000, [1, 2, 3]],
	[1_000 - 10 * mebibyte, [2, 3]],
])("a piece that fits exactly removes no further backup: %i spare bytes", async (spareBytes, after) => {
	createBackups([1, 2, 3]);
	expect(await addPieces(1, diskWith(spareBytes))).toMatchObject({ code: "ENDED" });
	expect(readdirSync(dir)).toEqual(after.map(nameAt));
});

test("a growing backup stops before the reserve, and measures the disk less and less often", async () => {
	const measure = diskWith(20_000);
	expect(await addPieces(100, measure)).toEqual({ code: "BACKUP_NO_SPACE", peakBytes: 16_000 });
	expect(measure).toHaveBeenCalledTimes(6);
});

test.each([
	["the newest", 5, 2, [3, 5]],
	["all while there are fewer than the limit", 5, 5, [1, 2, 3, 5]],
	["the new one, even if the clock was set back", 0, 1, [0]],
	["the limit, if the new one replaces a file of the same second", 3, 3, [1, 2, 3]],
])("retention keeps %s", async (_, hour, retain, after) => {
	createBackups([1, 2, 3]);
	const others = ["s1-19700101T000000Z.snap.copy", "s1-x-19700101T000000Z.snap", "s2-19700101T000000Z.snap"];
	for (const name of [...others, ".s1-partial", ".s1-scratch"]) writeFileSync(join(dir, name), "");

	await openBackupDirectory(dir, "s1").add(emptyStateAt(hour), retain);

	expect(readdirSync(dir)).toEqual([...after.map(nameAt), ...others].toSorted());
});

test("a node's name cannot lead out of the directory", async () => {
	const { path } = await openBackupDirectory(dir, "../s1").add(emptyStateAt(1), 1);
	expect(path).toBe(join(dir, `.._${nameAt(1)}`));
});

test("files whose names only resemble a backup's are not backups", async () => {
	for (const name of ["s1-old-19700101T010000Z.snap", `${nameAt(1)}.bak`, `${nameAt(1)} `])
		writeFileSync(join(dir, name), "");
	expect(await openBackupDirectory(dir, "s1").list()).toEqual([]);
});
