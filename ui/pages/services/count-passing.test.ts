import { expect, test } from "vitest";
import { countPassing } from "./count-passing.ts";

const own = { ServiceID: "web", Status: "passing" };
const node = { ServiceID: "", Status: "passing" };

test.each([
	[[own], "1 of 1 check"],
	[[own, node], "2 of 2 checks (1 of its own, and 1 of its node)"],
	[[own, { ...own, Status: "warning" }, node], "2 of 3 checks (2 of its own, and 1 of its node)"],
])("the checks %j are counted as %s", (checks, text) => {
	expect(countPassing(checks)).toBe(text);
});
