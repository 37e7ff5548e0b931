import { expect, it } from "vitest";
import { listAll, listWithMore, listWithOthers } from "./lists.ts";

it.each([
	["", "", "", ""],
	["a", "a", "a", "a"],
	["ab", "a and b", "a and b", "a, b"],
	["abc", "a, b and c", "a, b and c", "a, b, c"],
	["abcd", "a, b, c and d", "a, b and 2 others", "a, b, c and 1 more"],
])("lists the names %j", (letters, ...expected) => {
	const names = [...letters];
	expect([listAll(names), listWithOthers(names, 3), listWithMore(names, 3)]).toEqual(expected);
});
