import { mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { readKnownLog, recordKnownLog } from "./known-etcd-log.ts";

it("remembers the log under a prefix, and lets a server begin under another prefix", async () => {
	const dataDir = mkdtempSync(join(tmpdir(), "disco-etcd-log-"));
	onTestFinished(() => rmSync(dataDir, { recursive: true }));
	const settings = { dataDir, engine: { prefix: "disco/dc1/" } };
	expect(await readKnownLog(settings)).toBeUndefined();

	await recordKnownLog(settings, "first");
	expect(await readKnownLog(settings)).toEqual({ id: "first", path: join(dataDir, "etcd-log") });
	expect(await readKnownLog({ dataDir, engine: { prefix: "disco/other/" } })).toBeUndefined();
});

function makeDir(): string {
	const dir = mkdtempSync(join(tmpdir(), "disco-etcd-log-"));
	onTestFinished(() => rmSync(dir, { recursive: true }));
	return dir;
}
const engine = { prefix: "disco/dc1/" };

it("replaces the file only for another log, and ignores a file without an ID", async () => {
	const settings = { dataDir: makeDir(), engine };
	const path = join(settings.dataDir, "etcd-log");
	writeFileSync(path, engine.prefix);
	expect(await readKnownLog(settings)).toBeUndefined();

	await recordKnownLog(settings, "first");
	const { ino } = statSync(path);
	await recordKnownLog(settings, "first");
	expect(statSync(path).ino).toBe(ino);

	await recordKnownLog(settings, "second");
	expect(await readKnownLog(settings)).toEqual({ id: "second", path });
});

it("a server without a data directory does not use the working directory", async () => {
	const [dataDir, previousDir] = [makeDir(), process.cwd()];
	process.chdir(dataDir);
	onTestFinished(() => process.chdir(previousDir));

	await recordKnownLog({ dataDir: "", engine }, "first");
	expect(readdirSync(dataDir)).toEqual([]);
	await recordKnownLog({ dataDir, engine }, "first");
	expect(await readKnownLog({ dataDir: "", engine })).toBeUndefined();
});
