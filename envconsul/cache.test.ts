import { mkdtempSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { readCache, writeCache } from "./cache.ts";

const dir = mkdtempSync(join(tmpdir(), "disco-env-cache-"));
afterAll(() => rmSync(dir, { recursive: true }));
const path = join(dir, "cache");

test("the cache returns what was written, including bytes, and only the owner can read it", async () => {
	const variables = new Map<string, string | Uint8Array>([
		["A", "two\nlines"],
		["B", Buffer.from([0xff, 1])],
	]);
	writeFileSync(path, "", { mode: 0o644 });
	await writeCache(path, ["prefix a/@", "map X"], variables);
	expect(statSync(path).mode & 0o777).toBe(0o600);
	expect(readCache(path, ["map X", "prefix a/@"])).toEqual(variables);
	expect(() => readCache(path, ["prefix b/@"])).toThrow("was written for other sources");
});

test("returns nothing without a file, and refuses other files", () => {
	expect(readCache(join(dir, "none"), [])).toBeUndefined();
	for (const text of ["", "null", "{}", '{"version":1,"sources":[],"variables":[["A",1]]}']) {
		writeFileSync(path, text);
		expect(() => readCache(path, [])).toThrow(`cache ${path}`);
	}
});
