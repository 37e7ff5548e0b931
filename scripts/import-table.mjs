// Writes the table of allowed imports into the manual: npm run generate -- imports
import { readFileSync, writeFileSync } from "node:fs";
import rules from "./import-rules.cjs";

const document = "docs/internals/imports.md";
const text = readFileSync(document, "utf8");
const heading = "| directory | may import |\n|---|---|\n";

/** Describes patterns in words, and returns directories unchanged. */
const formatName = (name) => (name.includes("(?!") ? "every `agent` directory except `sim`" : `\`${name}\``);
const formatNames = (names) => names.map(formatName).join(", ") || "nothing else";
const table = Object.entries(rules).map(([dir, allowed]) => `| \`${dir}\` | ${formatNames(allowed)} |\n`);

const start = text.indexOf(heading) + heading.length;
const end = text.indexOf("\n\n", start) + 1;
if (start < heading.length) throw new Error(`${document} has no table of imports`);
const changed = text.slice(0, start) + table.join("") + text.slice(end);
if (process.argv.includes("--check") && changed !== text) {
	process.stderr.write(`the table of imports in ${document} is outdated: run npm run generate -- imports\n`);
	process.exit(1);
}
if (changed !== text) writeFileSync(document, changed);
