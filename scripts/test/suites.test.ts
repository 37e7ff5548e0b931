import { expect, it } from "vitest";
import { filesOf, listingProblems, type Suites } from "./suites.ts";

const quick = { name: "unit", workers: 1, files: { "lib/*.test.ts": [] } };
const programs = { name: "real", workers: 1, files: { "lib/x/git.test.ts": ["git"], "test/a.test.ts": [] } };
const listing = (...lanes: readonly (typeof quick | typeof programs)[]): Suites => ({
	suites: { all: { command: "", covers: "", stages: [lanes] } },
});
const files = ["lib/x/a.test.ts", "lib/x/git.test.ts", "test/a.test.ts"];

it("gives a star the files that no other entry names", () => {
	expect([...filesOf(quick, listing(quick, programs), files).keys()]).toEqual(["lib/x/a.test.ts"]);
	expect(listingProblems(listing(quick, programs), files)).toEqual([]);
});

it("lets a lane repeat files with other variables, but not adopt them", () => {
	const repeating = { ...programs, repeatsWith: { VERSION: "old" } };
	expect(listingProblems(listing(quick, programs, repeating), files)).toEqual([]);
	expect(listingProblems(listing(quick, repeating), files)).toContain(
		"test/a.test.ts is in no suite of test/suites.json",
	);
});

it("finds files that are in no lane or in two, and entries without a file", () => {
	expect(listingProblems(listing(quick, programs), [...files, "test/new.test.ts"])).toEqual([
		"test/new.test.ts is in no suite of test/suites.json",
	]);
	expect(listingProblems(listing(quick, quick, programs), files)).toEqual([
		"lib/x/a.test.ts is twice in test/suites.json",
	]);
	expect(listingProblems(listing(quick, programs), files.slice(0, 2))).toEqual([
		"test/suites.json names test/a.test.ts, which does not exist",
	]);
});
