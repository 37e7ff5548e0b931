/**
 * Writes the tables in docs/migration/labels.md from the table that the registrator translates labels with.
 *
 *   node --import tsx scripts/labels-document.ts           writes them
 *   node --import tsx scripts/labels-document.ts --check   fails if the document is not up to date (npm run lint)
 */
import { readFileSync, writeFileSync } from "node:fs";
import type { Outcome, Row, Section } from "../registrator/importers/rows.ts";
import { table } from "../registrator/importers/table.ts";

const document = "docs/migration/labels.md";
const marker = "<!-- What follows is written by scripts/labels-document.ts. -->";
const words: Readonly<Record<Outcome, string>> = {
	translated: "translated",
	closes: "fails closed",
	warns: "warning",
	ignored: "ignored",
};

const code = (texts: readonly string[]) => texts.map((text) => `\`${text}\``);

function row({ names, outcome, note, unless }: Row): string {
	const exception = unless === undefined ? "" : `, unless it is ${code(unless).join(" or ")}`;
	return `| ${code(names).join(", ")} | ${words[outcome]}${exception} | ${note.replaceAll("|", "\\|")} |`;
}

function section({ title, introduction, rows, unknown }: Section): string {
	const other = unknown === undefined ? [] : [`| unknown names | ${words[unknown]} | |`];
	const head = ["| name | outcome | note |", "|---|---|---|"];
	return [`## ${title}`, "", introduction, "", ...head, ...rows.map(row), ...other, ""].join("\n");
}

const written = readFileSync(document, "utf8");
const [manual = ""] = written.split(marker);
const complete = [`${manual}${marker}\n`, ...Object.values(table).map(section)].join("\n");
if (process.argv.includes("--check")) {
	if (written !== complete) {
		console.error(`${document} is not up to date; run node --import tsx scripts/labels-document.ts`);
		process.exitCode = 1;
	}
} else {
	writeFileSync(document, complete);
}
