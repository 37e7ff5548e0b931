import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, expect, it } from "vitest";
import { Activity } from "../../lib/env/index.ts";
import { FakeClock } from "../../lib/env/testing/index.ts";
import { createLogger } from "../../lib/log/index.ts";
import { nodeDisk } from "../../lib/node/index.ts";
import { lockDir } from "./directory-lock.ts";
import { guardDataDir } from "./guard-directory.ts";

const ends: (() => void)[] = [];
afterEach(() => {
	for (const end of ends.splice(0)) end();
});

async function setUp(registrationCount = 0) {
	const dir = mkdtempSync(join(tmpdir(), "disco-guard-"));
	const lock = await lockDir(dir);
	for (const name of ["node-id", "raft-id"]) writeFileSync(join(dir, name), `${name}\n`);

	const lines: string[] = [];
	const calls: string[] = [];
	const clock = new FakeClock();
	const guard = guardDataDir({
		dir,
		lock,
		disk: nodeDisk,
		restoreLog: async () => [],
		registrationCount: () => registrationCount,
		saveRegistrations: async () => void calls.push("save"),
		onTakenOver: () => void calls.push("taken"),
		clock,
		activity: new Activity(clock),
		logger: createLogger({ level: "info", clock, write: (line) => lines.push(line) }),
	});

	ends.push(lock.release, () => rmSync(dir, { recursive: true, force: true }));
	await guard.check();
	return { dir, lines, calls, look: guard.check };
}

it("rewrites the files of a deleted directory, and locks it again", async () => {
	const { dir, lines, look } = await setUp();
	expect(lines).toEqual([]);
	rmSync(dir, { recursive: true });
	await look();
	expect(readdirSync(dir)).toEqual(["lock", "node-id", "raft-id"]);
	expect(readFileSync(join(dir, "node-id"), "utf8")).toBe("node-id\n");
	expect(lines).toHaveLength(1);
	expect(lines[0]).toMatch(/deleted while this agent was running.*node-id raft-id/);
	await expect(lockDir(dir)).rejects.toMatchObject({ code: "DATA_FOLDER_IN_USE" });
});

it("writes the files of registrations again if they are missing for longer than a registration takes", async () => {
	const { calls, look } = await setUp(2);
	await look();
	expect(calls).toEqual(["save"]);
});

it("stops the agent if another one has taken over the directory, and writes nothing", async () => {
	const { dir, lines, calls, look } = await setUp();
	rmSync(join(dir, "node-id"));
	writeFileSync(join(dir, "lock"), JSON.stringify({ pid: 7, started: "1", host: "other" }));
	await look();
	expect(calls).toEqual(["taken"]);
	expect(lines[0]).toMatch(/in use by the agent with process ID 7 on other/);
	expect(readdirSync(dir)).not.toContain("node-id");
});

it("stays the owner of the directory if only the files in it are deleted", async () => {
	const { dir, calls, look } = await setUp();
	const members = join(dir, "serf", "local.snapshot");
	mkdirSync(join(dir, "serf"));
	writeFileSync(members, "alive: a 10.0.0.1:8301\n");
	await look();
	for (const name of readdirSync(dir)) rmSync(join(dir, name), { recursive: true });
	await look();
	expect(calls).toEqual([]);
	expect(readdirSync(dir)).toEqual(["lock", "node-id", "raft-id", "serf"]);
	expect(readFileSync(members, "utf8")).toBe("alive: a 10.0.0.1:8301\n");
	await expect(lockDir(dir)).rejects.toMatchObject({ code: "DATA_FOLDER_IN_USE" });
});
