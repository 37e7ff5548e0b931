import { mkdtempSync, rmSync } from "node:fs";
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
