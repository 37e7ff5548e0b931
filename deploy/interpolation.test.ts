import { expect, it } from "vitest";
import { scratchDir } from "../test/support/scratch.ts";
import { interpolatedVariables } from "./interpolation.ts";

it.each([
	["A=one#two # comment", "one#two"],
	["\uFEFFexport A='one$$two'\r\n", "one$$two"],
	[String.raw`A="one\"\$two"`, 'one"$two'],
	["A: one", "one"],
	['A=one\nB="unfinished', "one"],
])("finds the value to hide in %j", (text, A) => {
	const dir = scratchDir({ ".env": text, "other.env": "B=two" });

	const found = interpolatedVariables({}, [dir.path("compose.yaml")], [dir.path("other.env")]);
	expect(found).toEqual(expect.arrayContaining([{ A }, { B: "two" }]));
});
