import { expect, it } from "vitest";
import type { BriefServiceSummary, Tool, Use } from "../../protocol/api/index.ts";
import { healthy } from "../testing/facts.ts";
import { findUnmatchedTags } from "./tag-rules.ts";

const servers = (Tag?: string, Name = "shop"): Use => ({
	Kind: "service",
	Name,
	Statuses: "passing,warning",
	...(Tag && { Tag }),
});

/** Returns the warnings for a tool that has one file for each use. */
function warningsFor(uses: readonly Use[], isFiltered = false): readonly string[] {
	const tool: unknown = { Name: "disco-template", Host: "m1", Files: uses.map((use) => ({ Uses: [use] })) };
	const shop: unknown = { Name: "Shop", Tags: ["Blue", "green"] };
	const facts = { ...healthy, tools: [tool as Tool], summaries: [shop as BriefServiceSummary], isFiltered };
	return findUnmatchedTags(facts).map(({ Text }) => Text);
}

it("reports once that none of a proxy's tags has an instance", () => {
	expect(warningsFor([servers("gren"), servers("canary"), servers("gren")])).toEqual([
		'disco-template on m1 lists no server: no instance of shop has the tag "gren" or "canary"',
	]);
});

it.each<[string, readonly Use[]]>([
	["a tag in another case", [servers("blue")]],
	["an empty canary next to a tag with instances", [servers("canary"), servers("green")]],
	["an empty canary next to the whole service", [servers("canary"), servers()]],
	["a service that is not registered", [servers("blue", "later")]],
	["a list that is not a proxy's servers", [{ Kind: "service", Name: "shop", Tag: "metrics" }]],
])("accepts %s", (_, uses) => {
	expect(warningsFor(uses)).toEqual([]);
});

it("says nothing if ACLs hide instances", () => {
	expect(warningsFor([servers("gren")], true)).toEqual([]);
});
