import { spawnSync } from "node:child_process";
import {
	mkdirSync,
	mkdtempSync,
	readdirSync,
	readFileSync,
	readlinkSync,
	rmSync,
	statSync,
	symlinkSync,
	writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { copyScript, parseCopyResult } from "./write-copy.ts";

/** Returns a directory with one old file, and a time after that file's change. */
async function setUp() {
	const directory = mkdtempSync(join(tmpdir(), "disco-copy-"));
	onTestFinished(() => rmSync(directory, { recursive: true }));
	const [data, copy] = [join(directory, "data"), join(directory, "copy")];
	mkdirSync(join(data, "uploads"), { recursive: true, mode: 0o700 });
	mkdirSync(copy);
	writeFileSync(join(data, "uploads/old"), "old");

	// The file system's clock moves in steps, and a time without a fraction counts as the end of its second.
	const { ctimeMs } = statSync(join(data, "uploads/old"));
	const sinceMs = ctimeMs + (ctimeMs % 1_000 === 0 ? 1_001 : 1);
	const readClock = () => {
		writeFileSync(join(directory, "clock"), "x");
		return statSync(join(directory, "clock")).ctimeMs;
	};
	await expect.poll(readClock, { timeout: 10_000 }).toBeGreaterThan(sinceMs);

	const run = ({ limitMs = 60_000, reserveBytes = 0, mounts = [data, "/var/data"], prelude = "" } = {}) => {
		const words = ["-e", prelude + copyScript, ...[sinceMs, limitMs, reserveBytes].map(String), copy, ...mounts];
		return parseCopyResult(spawnSync(process.execPath, words).status ?? undefined);
	};
	return { data, copy, run };
}

it("copies only the written files, with their paths and modes, and follows no link", async () => {
	const { data, copy, run } = await setUp();
	expect(run()).toBe("unwritten");

	writeFileSync(join(data, "uploads/new file"), "new", { mode: 0o640 });
	symlinkSync("/etc", join(data, "link"));
	expect(run()).toBe("copied");

	const uploads = join(copy, "var/data/uploads");
	expect([readdirSync(uploads), readFileSync(join(uploads, "new file"), "utf8")]).toEqual([["new file"], "new"]);
	expect([uploads, join(uploads, "new file")].map((path) => statSync(path).mode & 0o777)).toEqual([0o700, 0o640]);
	expect(readlinkSync(join(copy, "var/data/link"))).toBe("/etc");
});

it("leaves out a file that the program removes during the copy", async () => {
	const { data, copy, run } = await setUp();
	for (const name of ["db", "db-journal"]) writeFileSync(join(data, name), "rows");

	// The script asks for the free room between its search and its copy.
	const prelude = `{
		const fs = require("node:fs"), { statfsSync } = fs;
		fs.statfsSync = (path) => (fs.rmSync(${JSON.stringify(join(data, "db-journal"))}), statfsSync(path));
	}`;
	expect([run({ prelude }), readdirSync(join(copy, "var/data"))]).toEqual(["copied", ["db"]]);
});

it("copies a mount that is a single file", async () => {
	const { data, copy, run } = await setUp();
	writeFileSync(join(data, "db.sqlite"), "rows");
	expect(run({ mounts: [join(data, "db.sqlite"), "/app/db"] })).toBe("copied");
	expect(readFileSync(join(copy, "app/db"), "utf8")).toBe("rows");
});

it("writes nothing without room or time", async () => {
	const { data, copy, run } = await setUp();
	writeFileSync(join(data, "new"), "new");

	expect([run({ reserveBytes: 2 ** 62 }), run({ limitMs: 0 })]).toEqual(["no room", "failed"]);
	expect(readdirSync(copy)).toEqual([]);
});
