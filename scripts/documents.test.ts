import { existsSync, readFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { expect, it } from "vitest";
import { readSidebar } from "../site/sidebar.ts";
import { findPageCommand, readBlocks } from "../test/documents/pages.ts";
import { projectFiles } from "./test/suites.ts";

// Documents become outdated unless a test connects them with the code: every path and anchor in them must exist.

const pages = projectFiles().filter((path) => path.endsWith(".md") && !path.startsWith("test/conformance/"));
const internals = pages.filter((page) => page.startsWith("docs/internals/"));
const manual = pages.filter((page) => page.startsWith("docs/") && !internals.includes(page));
const readProse = (page: string) => readFileSync(page, "utf8").replaceAll(/^ *```[\s\S]*?^ *```$/gm, "");
const linksIn = (prose: string) => [...prose.matchAll(/\]\((?!https?:)([^)\s]+)\)/g)].map(([, link = ""]) => link);

/** Returns whether a link's file exists, and has a heading that matches the link's anchor on GitHub. */
function exists(target: string): boolean {
	const [path = "", anchor] = target.split("#");
	if (anchor === undefined || !existsSync(path)) return existsSync(path);
	return [...readProse(path).matchAll(/^#+ (.*)/gm)].some(
		([, title = ""]) =>
			title
				.toLowerCase()
				.replaceAll(/[^\w -]/g, "")
				.replaceAll(" ", "-") === anchor,
	);
}

it("pages link to files and headings that exist", () => {
	const broken = pages.flatMap((page) =>
		linksIn(readProse(page))
			.map((link) => (link.startsWith("#") ? page + link : join(dirname(page), link)))
			.flatMap((target) => (exists(target) ? [] : [`${page} links to ${target}`])),
	);
	expect(broken).toEqual([]);
});

it("pages name source files that exist", () => {
	const source =
		/`((?:agent|cli|registrator|template|balancer|deploy|ui|envconsul|edge|protocol|status|client|lib|scripts|test|bench|examples|docs)\/[\w./-]+\.\w+)`/g;
	const missing = pages.flatMap((page) =>
		[...readProse(page).matchAll(source)].flatMap(([, path = ""]) => (exists(path) ? [] : [`${page} names ${path}`])),
	);
	expect(missing).toEqual([]);
});

it("the manual's index lists every page, in the part to which its directory belongs", () => {
	const listed = readSidebar("docs").flatMap(({ text, items }) => {
		const dir = text === "Guides" ? "start" : text.toLowerCase();
		return items.map(({ link }) => `docs/${dir}/${basename(link)}.md`);
	});

	expect(["docs/README.md", ...listed].sort()).toEqual(manual.toSorted());
});

it("the pages for users have at most 153,000 words", () => {
	const words = manual.flatMap((page) => readFileSync(page, "utf8").match(/\S+/g) ?? []);
	expect(words.length).toBeLessThanOrEqual(153_000);
});

// The packages and the site leave these directories out. A page may name such a path in place of a link.
it("pages that ship do not link to the internals or the benchmarks' code", () => {
	const shipped = [...manual, ...pages.filter((page) => /^(examples\/|(README|CHANGELOG|SECURITY)\.md$)/.test(page))];
	const dead = shipped.flatMap((page) =>
		linksIn(readProse(page))
			.filter((link) => /^(docs\/internals|bench)\b/.test(join(dirname(page), link)))
			.map((link) => `${page} links to ${link}`),
	);
	expect(dead).toEqual([]);
});

it("the index of the internals lists each of their pages", () => {
	const index = "docs/internals/README.md";
	const listed = linksIn(readProse(index)).map((link) => join(dirname(index), link));
	expect(internals.filter((page) => page !== index && !listed.includes(page))).toEqual([]);
});

// The tests with Docker run the command of docs/topics/install.md.
it("the README and the guides start disco-edge like docs/topics/install.md", () => {
	const guide = "docs/topics/install.md";
	const run = findPageCommand(guide, "docker run");
	const withoutAcme = run.replace(/ -e DISCO_ACME_EMAIL=\S+/, "");
	expect(findPageCommand("README.md", "docker run")).toBe(withoutAcme);
	expect(findPageCommand("docs/start/toolkit.md", "docker run")).toBe(withoutAcme);
	expect(findPageCommand("docs/start/three-machines.md", "docker run")).toBe(`${run} init`);
});

it("the guide shows the shop's Compose file", () => {
	expect(readBlocks("docs/start/domains.md", "yaml")).toEqual([readFileSync("examples/shop/compose.yaml", "utf8")]);
});

it("comments refer only to documents in the repository", () => {
	const files = projectFiles();
	const documents = new Set(files.filter((path) => path.endsWith(".md")).map((path) => basename(path)));
	// The Debian package ships symlinks for the old page names that its configuration files mention.
	const isPackaged = (path: string) => /^scripts\/package\/files\/(agent|00-backup)\.hcl$/.test(path);
	const sources = files.filter(
		(path) => /\.(ts|mts|js|mjs|sh|hcl|ya?ml|ctmpl)$|Dockerfile$/.test(path) && !isPackaged(path),
	);

	const dead = sources.flatMap((path) =>
		readFileSync(path, "utf8")
			.split("\n")
			.flatMap((line, at) => {
				const named = [...line.matchAll(/(?:^|[\s"'`(])([\w./-]*\w\.md\b(?:#[\w-]+)?)/g)].map(([, name = ""]) => name);
				// A path that begins with `..` is a link in the text of a generated page.
				const missing = named.filter((name) =>
					name.includes("/") ? !exists(name.replace(/^\.\./, "docs")) : !documents.has(name.replace(/#.*/, "")),
				);
				const numbered = /^\s*(\/?\*|\/\/|#).*\bdecisions? \d/.test(line) ? ["a numbered decision"] : [];
				return [...missing, ...numbered].map((name) => `${path}:${at + 1} names ${name}`);
			}),
	);

	expect(dead).toEqual([]);
});
