import { existsSync, readFileSync } from "node:fs";
import { basename } from "node:path";
import { expect, it } from "vitest";
import { projectFiles } from "./test/suites.ts";

// Documents become outdated unless a test connects them with the code: every path in them must exist.
it.each(["README.md", "ARCHITECTURE.md", "CONTRIBUTING.md", "docs/internals/conformance.md", "docs/differences.md"])(
	"%s names files that exist",
	(document) => {
		const text = readFileSync(document, "utf8");
		const files = [
			...text.matchAll(
				/`((?:agent|registrator|template|envconsul|client|lib|scripts|test|bench|examples)\/[\w./-]+\.\w+)`/g,
			),
		];
		const links = [...text.matchAll(/\]\(((?!https?:)[^)#]+)\)/g)].map(([, path = ""]) => {
			const folder = document.includes("/") ? "docs/" : "";
			return `${folder}${path}`;
		});
		const named = [...files.map(([, path = ""]) => path), ...links];
		expect(named.filter((path) => !existsSync(path))).toEqual([]);
	},
);

it("comments refer only to documents in the repository", () => {
	const files = projectFiles();
	const documents = new Set(files.filter((path) => path.endsWith(".md")).map((path) => basename(path)));
	const sources = files.filter((path) => /\.(ts|mts|js|mjs|sh|hcl|ya?ml|ctmpl)$|Dockerfile$/.test(path));
	const dead = sources.flatMap((path) =>
		readFileSync(path, "utf8")
			.split("\n")
			.flatMap((line, at) => {
				const named = [...line.matchAll(/(?:^|[\s"'`(])([\w./-]*\w\.md)\b/g)].map(([, name = ""]) => name);
				const missing = named.filter((name) => (name.includes("/") ? !existsSync(name) : !documents.has(name)));
				const numbered = /^\s*(\/?\*|\/\/|#).*\bdecisions? \d/.test(line) ? ["a numbered decision"] : [];
				return [...missing, ...numbered].map((name) => `${path}:${at + 1} names ${name}`);
			}),
	);
	expect(dead).toEqual([]);
});
