import { statSync, truncateSync } from "node:fs";
import { expect, test } from "vitest";
import { scratchDir } from "../../test/support/scratch.ts";
import { readCache, writeCache } from "./cache.ts";

const invalid = (fact: string) =>
	expect.objectContaining({ code: "CACHE_INVALID", message: expect.stringContaining(fact) });
const cacheText = (fields: object) => JSON.stringify({ version: 1, sources: [], variables: [["A", "1"]], ...fields });
const cacheWith = (text: string) => scratchDir({ cache: text }).path("cache");

test("the cache returns what was written, including bytes, and only the owner can read it", async () => {
	const path = cacheWith("");
	const variables = new Map<string, string | Uint8Array>([
		["A", "two\nlines"],
		["B", Buffer.from([0xff, 1])],
	]);

	await writeCache(path, ["prefix a/@", "map X"], variables);
	expect(statSync(path).mode & 0o777).toBe(0o600);
	expect(readCache(path, ["map X", "prefix a/@"])).toEqual(variables);
});

test.each([[["a", "b"]], [["b", "a"]], [undefined]])("accepts the cache of b and a for the sources %j", (sources) => {
	expect(readCache(cacheWith(cacheText({ sources: ["b", "a"] })), sources)).toEqual(new Map([["A", "1"]]));
});

test.each([[[]], [["a"]], [["a", "c"]], [["a", "b", "c"]], [["ab"]], [["a,b"]]])(
	"refuses the cache of a and b for the sources %j",
	(sources) => {
		const path = cacheWith(cacheText({ sources: ["a", "b"] }));
		expect(() => readCache(path, sources)).toThrow(invalid("other sources"));
	},
);

test("only a missing file counts as no cache", () => {
	const dir = scratchDir();
	expect(readCache(dir.path("none"), [])).toBeUndefined();
	expect(() => readCache(dir.path(), [])).toThrow(invalid(dir.path()));
});

test.each([
	"",
	"null",
	"{}",
	cacheText({ version: 2 }),
	cacheText({ sources: "" }),
	cacheText({ variables: {} }),
	...[1, null, { base64: 1 }].map((value) => cacheText({ variables: [["A", value]] })),
])("refuses a file that disco-env did not write: %s", (text) => {
	const path = cacheWith(text);
	expect(() => readCache(path, [])).toThrow(invalid(path));
});

test("refuses a file of more than 64 MiB", () => {
	const path = cacheWith("");
	truncateSync(path, 64 * 1024 * 1024);
	expect(() => readCache(path, [])).toThrow(expect.objectContaining({ cause: expect.any(SyntaxError) }));

	truncateSync(path, 64 * 1024 * 1024 + 1);
	expect(() => readCache(path, [])).toThrow(invalid("larger than 67108864 bytes"));
});
