import { expect, it } from "vitest";
import { cacheHashes } from "./hash-cache.ts";

it("hashes a repeated text once, and forgets texts when there are too many", () => {
	const hashed: string[] = [];
	const hash = cacheHashes((text) => {
		hashed.push(text);
		return `#${text}`;
	});
	expect([hash("a"), hash("a"), hash("b")]).toEqual(["#a", "#a", "#b"]);
	expect(hashed).toEqual(["a", "b"]);
	for (let each = 0; each < 1024; each++) hash(String(each));
	expect(hash("a")).toBe("#a");
	expect(hashed.filter((text) => text === "a")).toHaveLength(2);
});
