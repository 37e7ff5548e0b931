import { randomBytes } from "node:crypto";
import { createReadStream, readdirSync, statSync } from "node:fs";
import { mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { startServer, write } from "../datacenter/testing/test-server.ts";
import { createStateMachine } from "../fsm/index.ts";
import { decodeArchive } from "./archive.ts";
import { openBackupDirectory } from "./backup-directory.ts";
import { verifyBackupFile } from "./backup-file.ts";
import { readSnapshotContent } from "./content.ts";
import { summarizeSnapshot } from "./summary.ts";

let dir: string;
beforeEach(async () => {
	dir = await mkdtemp(join(tmpdir(), "disco-backups-"));
});
afterEach(() => rm(dir, { recursive: true }));

const valueBytes = 300_000;

/** Returns snapshots of a state with one large key, keyed by the hour at which they were taken. */
async function snapshots() {
	const { endpoints, store } = await startServer();
	await endpoints.kv.write({ operation: "set", key: "a", value: randomBytes(valueBytes), flags: 0n }, write);
	return (hour: number) => ({
		head: { index: 9, term: 1, nowMs: hour * 3_600_000 },
		state: createStateMachine(store).snapshot(),
	});
}

/** A disk that contains only the backup directory. */
const fakeDisk = (sizeBytes: () => number) => async () => ({
	sizeBytes: sizeBytes(),
	freeBytes: sizeBytes() - readdirSync(dir).reduce((sum, name) => sum + statSync(join(dir, name)).size, 0),
});

it("keeps the newest backups, which can be restored and only their owner can read, and leaves other files alone", async () => {
	const at = await snapshots();
	const others = ["dc1-s1-2-19700101T000000Z.snap", "dc1-s1-mine.snap"];
	for (const name of [...others, ".dc1-s1-partial"]) await writeFile(join(dir, name), "");
	const backups = openBackupDirectory(dir, "dc1-s1");
	for (const hour of [1, 2]) await backups.add(at(hour), 2);
	const { path } = await backups.add(at(3), 2);
	expect(await readdir(dir)).toEqual(["dc1-s1-19700101T020000Z.snap", basename(path), ...others]);
	expect(statSync(path).mode & 0o777).toBe(0o600);
	expect(summarizeSnapshot(await readSnapshotContent(createReadStream(path))).Keys).toBe(1);
});

it("removes old backups when space is short, but never the newest, and then fails without leaving a file", async () => {
	const at = await snapshots();
	let sizeBytes = 10 * valueBytes;
	const backups = openBackupDirectory(
		dir,
		"s1",
		fakeDisk(() => sizeBytes),
	);

	for (let hour = 1; hour <= 8; hour++) await backups.add(at(hour), 24);
	const kept = await backups.list();
	expect(kept.length).toBeGreaterThan(1);
	expect(kept.length).toBeLessThan(5);
	expect(kept.at(-1)?.timeMs).toBe(8 * 3_600_000);

	sizeBytes = 2 * valueBytes;
	await expect(backups.add(at(9), 24)).rejects.toMatchObject({ code: "BACKUP_NO_SPACE" });
	expect(await readdir(dir)).toContain("s1-19700101T080000Z.snap");
	expect((await readdir(dir)).filter((name) => !/^s1-19700101T0[1-8]/.test(name))).toEqual([]);
});

it("does not count a file that cannot be read back", async () => {
	const snapshot = (await snapshots())(1);
	const backups = openBackupDirectory(dir, "s1");
	await expect(
		backups.add({ ...snapshot, state: [...snapshot.state].slice(0, 1).map((piece) => piece.subarray(0, 9)) }, 1),
	).rejects.toThrow("cannot be read back");
	expect(await readdir(dir)).toEqual([]);
	const { path } = await backups.add((await snapshots())(1), 1);
	const bytes = await readFile(path);
	const sum = { sizeBytes: (await decodeArchive([bytes])).state.length, sha256: "other" };
	await expect(verifyBackupFile(path, snapshot.head, sum)).rejects.toThrow("does not contain what was written");
	await writeFile(path, bytes.subarray(0, -20));
	await expect(verifyBackupFile(path, snapshot.head, sum)).rejects.toThrow("cannot be read back");
});
