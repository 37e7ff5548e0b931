import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { hostname, tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { lockDir } from "./directory-lock.ts";

let dir: string;
beforeEach(() => {
	dir = mkdtempSync(join(tmpdir(), "disco-lock-"));
});
afterEach(() => {
	vi.unstubAllEnvs();
	rmSync(dir, { recursive: true });
});

it("opens a directory on a file system without locks, even if flock exits as if the lock were taken", async () => {
	writeFileSync(join(dir, "flock"), "#!/bin/sh\necho 'flock: Bad file descriptor' >&2\nexit 1\n", { mode: 0o755 });
	vi.stubEnv("PATH", `${dir}:${process.env["PATH"]}`);
	const lock = await lockDir(dir);
	expect(await lock.isHeld()).toBe(true);
	lock.release();
});

it("a lock file of a running process is respected, and that of an ended one is replaced", async () => {
	const holdBy = (started: string) =>
		writeFileSync(join(dir, "lock"), JSON.stringify({ pid: process.ppid, started, host: hostname() }));
	holdBy("");
	await expect(lockDir(dir)).rejects.toMatchObject({ code: "DATA_FOLDER_IN_USE" });

	writeFileSync(join(dir, "lock"), "");
	const lock = await lockDir(dir);
	expect(await lock.isHeld()).toBe(true);
	lock.release();
});
