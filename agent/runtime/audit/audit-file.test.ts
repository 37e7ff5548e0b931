import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { silentLogger } from "../../../lib/log/index.ts";
import { nodeClock } from "../../../lib/node/index.ts";
import { openAuditFile } from "./audit-file.ts";

let dir: string;
beforeEach(() => {
	dir = mkdtempSync(join(tmpdir(), "disco-audit-"));
});
afterEach(() => rmSync(dir, { recursive: true }));

const parts = { clock: nodeClock, logger: silentLogger };
const config = (more: object = {}) => ({
	path: join(dir, "audit.json"),
	mode: 0o600,
	sizeBytesMax: 0,
	ageMsMax: 60_000,
	filesMax: 0,
	...more,
});

it("keeps all lines in their order, and starts a new file at the size limit", async () => {
	// All files are replaced within one millisecond.
	const nowMs = Date.now();
	const clock = { ...nodeClock, nowMs: () => nowMs };
	for (const line of ["z\n", "a\n", "b\n", "c\n", "d\n"]) {
		const file = openAuditFile(config({ sizeBytesMax: 2, filesMax: 2 }), { ...parts, clock });
		file.write(line);
		await file.close();
	}
	const [oldest = "", newer = "", newest, ...more] = readdirSync(dir).toSorted();
	expect([newest, more]).toEqual(["audit.json", []]);
	const texts = [oldest, newer, "audit.json"].map((name) => readFileSync(join(dir, name), "utf8"));
	expect(texts).toEqual(["b\n", "c\n", "d\n"]);
});

it("keeps the lines while the file cannot be written", async () => {
	const blocked = join(dir, "blocked");
	writeFileSync(blocked, "");
	const errors: string[] = [];
	const logger = { ...silentLogger, error: (text: string) => void errors.push(text) };
	const file = openAuditFile(config({ path: join(blocked, "audit.json") }), { clock: nodeClock, logger });
	file.write("a\n");
	await expect.poll(() => errors).toHaveLength(1);
	rmSync(blocked);
	file.write("b\n");
	await expect.poll(() => readdirSync(dir)).toEqual(["blocked"]);
	await expect.poll(() => readFileSync(join(blocked, "audit.json"), "utf8"), { timeout: 5_000 }).toBe("a\nb\n");
	expect(errors[0]).toMatch(/^failed to write the audit log .*; queuing lines until writing succeeds$/);
	await file.close();
});

it("counts lines that are lost while the last ones are written", async () => {
	const file = openAuditFile(config(), parts);
	file.write(`${"a".repeat(8 * 1024 * 1024 - 1)}\n`);
	file.write("b\n");
	await file.close();
	const [, last = ""] = readFileSync(join(dir, "audit.json"), "utf8").split("\n");
	expect(JSON.parse(last)).toMatchObject({ event_type: "lost", payload: { count: 1 } });
});
