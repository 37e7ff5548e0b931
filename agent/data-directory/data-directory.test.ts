import { spawnSync } from "node:child_process";
import fs, { mkdirSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { hostname, tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { silentLogger } from "../../lib/log/index.ts";
import { openDataDir } from "./data-directory.ts";

/** Hides /proc until the end of the test, to simulate macOS. */
function hideProc(): void {
	const { existsSync, readFileSync } = fs;
	const isHidden = (path: unknown) => String(path).startsWith("/proc/");
	fs.existsSync = (path) => !isHidden(path) && existsSync(path);
	fs.readFileSync = ((path: string, ...rest: []) => {
		if (isHidden(path)) throw Object.assign(new Error("no such file"), { code: "ENOENT" });
		return readFileSync(path, ...rest);
	}) as typeof readFileSync;
	syncBuiltinESMExports();
	onTestFinished(() => {
		Object.assign(fs, { existsSync, readFileSync });
		syncBuiltinESMExports();
	});
}

const open = (dir: string) => openDataDir(dir, "", async () => undefined, silentLogger);

/** Returns the PID of a child that has exited, so that no running process has it. */
const exitedPid = () => spawnSync("true").pid;

describe.runIf(process.platform === "linux")("the lock on a data directory", () => {
	it.each([
		["on this machine", { host: hostname() }, false, true],
		["in another container", { host: "other" }, false, false],
		["on a Mac whose name has changed", { host: "other" }, true, true],
		["that has ended, on this machine", { host: hostname(), pid: exitedPid() }, false, false],
		["that has ended, on a Mac whose name has changed", { host: "other", pid: exitedPid() }, true, false],
	])("held by a process %s", async (_, holder, isMac, refuses) => {
		if (isMac) hideProc();
		const dir = mkdtempSync(join(tmpdir(), "disco-lock-"));
		writeFileSync(join(dir, "lock"), JSON.stringify({ pid: process.ppid, started: "", ...holder }));
		const opened = open(dir);
		if (refuses) {
			await expect(opened).rejects.toThrow(`in use by the agent with process ID ${process.ppid}`);
			return;
		}
		const { release } = await opened;
		expect(JSON.parse(readFileSync(join(dir, "lock"), "utf8"))).toMatchObject({ pid: process.pid });
		release();
	});
});

it("replaces a file where a registration directory must be, and rejects one where the log must be", async () => {
	const dir = mkdtempSync(join(tmpdir(), "disco-files-"));
	mkdirSync(join(dir, "checks"));
	for (const name of ["services", "checks/state"]) writeFileSync(join(dir, name), "x");
	(await open(dir)).release();
	expect(readdirSync(dir)).toEqual(["checks", "node-id", "services.damaged"]);
	expect(readdirSync(join(dir, "checks"))).toEqual(["state.damaged"]);
	writeFileSync(join(dir, "raft"), "");
	await expect(open(dir)).rejects.toThrow(`${join(dir, "raft")} is a file, but it must be a directory`);
});

it.each([
	["cut short", '{"pid":'],
	["full of zero bytes", "\0\0\0\0"],
	["without a process id", "{}"],
	["null", "null"],
	["empty", ""],
])("takes over a lock file that is %s", async (_, text) => {
	const dir = mkdtempSync(join(tmpdir(), "disco-lock-"));
	writeFileSync(join(dir, "lock"), text);
	(await open(dir)).release();
});
