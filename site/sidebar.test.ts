import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { readSidebar } from "./sidebar.ts";

const link = (page: string, anchor = "") => `[text](${page}.md${anchor})`;

function writeDocs(pages: Readonly<Record<string, string>>): string {
	const docs = mkdtempSync(join(tmpdir(), "disco-sidebar-"));
	onTestFinished(() => rmSync(docs, { recursive: true }));

	for (const [name, text] of Object.entries(pages)) writeFileSync(join(docs, `${name}.md`), text);
	return docs;
}

it("lists each page once under its own title, in the order of the index", () => {
	const index = [
		`# Manual\n${link("c")}`,
		`## Topics\n${link("b", "#part")} ${link("a")} ${link("../outside")}`,
		`## Reference\n${link("a")} ${link("c")}`,
	];
	const docs = writeDocs({ README: index.join("\n"), a: "# First", b: "# `disco <command>`", c: "# Third" });

	const topics = [
		{ text: "disco &lt;command>", link: "/b" },
		{ text: "First", link: "/a" },
	];
	expect(readSidebar(docs)).toEqual([
		{ text: "Topics", collapsed: false, items: topics },
		{ text: "Reference", collapsed: true, items: [{ text: "Third", link: "/c" }] },
	]);
});

it("rejects a page that is missing or has no title", () => {
	const README = `## Topics\n${link("a")}`;
	expect(() => readSidebar(writeDocs({ README }))).toThrow("which does not exist");
	expect(() => readSidebar(writeDocs({ README, a: "Text" }))).toThrow("has no title");
});
