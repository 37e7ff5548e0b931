import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { readTextFile, readTextFileSync } from "./index.ts";

const dir = mkdtempSync(join(tmpdir(), "read-text-"));
afterAll(() => rmSync(dir, { recursive: true }));
const file = join(dir, "f.txt");

describe.each([
	["readTextFile", readTextFile],
	["readTextFileSync", async (...args: Parameters<typeof readTextFileSync>) => readTextFileSync(...args)],
])("%s", (_name, read) => {
	it("reads files of every size", async () => {
		for (const length of [0, 1, 65_535, 65_536, 65_537, 300_000]) {
			writeFileSync(file, "x".repeat(length));
			expect(await read(file)).toHaveLength(length);
			expect(await read(file, { maxBytes: length })).toHaveLength(length);
		}
	});

	it.runIf(process.platform === "linux")("reads files that have no size", async () => {
		expect(await read("/proc/self/status")).toContain("Pid:");
		expect(await read("/dev/null")).toBe("");
	});

	it("refuses large and endless files", async () => {
		writeFileSync(file, "x".repeat(101));
		await expect(read(file, { maxBytes: 100 })).rejects.toThrow(`${file} is 101 bytes; the limit is 100`);
		await expect(read("/dev/zero", { maxBytes: 200_000 })).rejects.toMatchObject({ code: "FILE_TOO_LARGE" });
	});

	it("keeps the codes of Node's errors", async () => {
		await expect(read(join(dir, "none"))).rejects.toMatchObject({ code: "ENOENT" });
		await expect(read(dir)).rejects.toMatchObject({ code: "EISDIR" });
		writeFileSync(file, Buffer.from([0x61, 0xfc]));
		await expect(read(file)).rejects.toMatchObject({ code: "TEXT_ENCODING", message: expect.stringContaining(file) });
	});
});
