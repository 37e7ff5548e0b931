// A new template function or label fails here until the reference describes it.
import { readdirSync, readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { silentLogger } from "../lib/log/index.ts";
import { checkKeys } from "../registrator/mapping/checks.ts";
import { settingKeys } from "../registrator/mapping/metadata.ts";
import { functionNames } from "../template/functions/index.ts";
import { builtins } from "../template/gotmpl/index.ts";
import { blockHelpers, logHelper, scratchHelpers } from "../template/handlebars/helpers.ts";
import { entriesOf, namesIn, sectionOf } from "./reference-entries.ts";

it("the reference has one entry for each template function, and no others", async () => {
	const helpers = {
		...scratchHelpers(() => new Map()),
		...logHelper(silentLogger, "", String),
		...blockHelpers({ iterationsLeft: 0 }),
	};
	const handlebarsBuiltins = ["if", "unless", "with", "lookup"];
	const all = [...builtins.keys(), ...(await functionNames()), ...Object.keys(helpers), ...handlebarsBuiltins];
	const entries = entriesOf(readFileSync("docs/reference/template-functions.md", "utf8"));
	expect(entries.flatMap(({ names }) => names).sort()).toEqual(all.sort());
});

const labelKeys = [...settingKeys, ...checkKeys];

it("the reference has a row for each key of the registrator, and no others", () => {
	const section = sectionOf(readFileSync("docs/reference/registrator.md", "utf8"), "Variables and labels");
	const firstCells = [...section.matchAll(/^\| (`[^|]*)\|/gm)].flatMap(([, cell = ""]) => namesIn(cell));

	// Other rows have patterns or values, and the options of routes have a generated table.
	const documented = firstCells.filter((name) => /^(?!SERVICE_|ROUTE$)[A-Z_]+$/.test(name));
	expect(documented.sort()).toEqual(labelKeys.map((key) => key.toUpperCase()).sort());
});

it("each key that the registrator reads is in `settingKeys` or `checkKeys`", () => {
	const readers = /\b(?:metadataValue|isEnabled|read(?:Check)?Duration|values\.get)\((?:[^"\n]*, )?"(\w+)"/g;
	const read = readdirSync("registrator", { recursive: true, encoding: "utf8" })
		.filter((path) => /(?<!\.test)\.ts$/.test(path))
		.flatMap((path) => [...readFileSync(`registrator/${path}`, "utf8").matchAll(readers)].map(([, key = ""]) => key));

	expect(read).toContain("enable_tag_override");
	expect(read.filter((key) => !labelKeys.includes(key))).toEqual([]);
});
