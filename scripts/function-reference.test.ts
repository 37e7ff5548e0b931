import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it } from "vitest";
import { templateFunctions } from "../balancer/proxy/template-functions.ts";
import { silentLogger } from "../lib/log/index.ts";
import { readSpec, type SpecCase } from "../template/spec/read-spec.ts";
import { runCase } from "../template/spec/run-case.ts";
import { loadTemplate } from "../template/units/load-template.ts";
import { entriesOf } from "./reference-entries.ts";

// The page is the only source of its texts, because descriptions in the code would enlarge the programs.

const page = readFileSync("docs/reference/template-functions.md", "utf8");
const entries = entriesOf(page);

interface Example {
	readonly engine: "go" | "handlebars";
	readonly contents: string;
	readonly result: string | undefined;
}

function parseExamples(text: string): Example[] {
	const pattern = /^```(gotmpl|handlebars)\n([\s\S]*?)\n```(?:\n\nResult:(?: `(.*)`|\n\n```text\n([\s\S]*?)\n```))?$/gm;
	return [...text.matchAll(pattern)].map(([, language, contents = "", line, lines]) => ({
		engine: language === "gotmpl" ? "go" : "handlebars",
		contents,
		result: line ?? lines,
	}));
}

/** Returns a case of `disco-template test` with the page's sample data. */
async function sampleCase(): Promise<SpecCase> {
	const dir = mkdtempSync(join(tmpdir(), "disco-reference-"));
	try {
		const file = join(dir, "sample.yaml");
		writeFileSync(
			file,
			`${/^```yaml\n([^`]*)/m.exec(page)?.[1]}template: { contents: x }\ncases: [{ name: sample }]\n`,
		);
		const [sample] = await readSpec(file);
		if (sample === undefined) throw new Error("the sample data has no case");
		return sample;
	} finally {
		rmSync(dir, { recursive: true });
	}
}

it("calls each function in its example", () => {
	const calls = (name: string, text: string) =>
		parseExamples(text).some(({ contents }) => contents.split(/\W+/).includes(name));
	expect(entries.filter(({ names: [name = ""], text }) => !calls(name, text)).map(({ names }) => names)).toEqual([]);
});

it("shows the results that the examples have, also with the other names of a function", async () => {
	const sample = await sampleCase();
	const withOtherNames = entries.flatMap(({ names: [first = "", ...others], text }) =>
		others.flatMap((other) => parseExamples(text.replaceAll(new RegExp(`\\b${first}\\b`, "g"), other))),
	);

	for (const { result, ...template } of [...parseExamples(page), ...withOtherNames]) {
		const config = { ...sample.template, ...template };
		if (result === undefined) {
			// These examples are only parsed, because they need a server, have effects, or return random values.
			await loadTemplate(config, { environment: {}, nowMs: () => 0, log: silentLogger, compat: false });
			continue;
		}
		const { failure, text } = await runCase({ ...sample, template: config }, templateFunctions);
		expect.soft(failure ?? text?.replace(/\n$/, ""), template.contents).toBe(result);
	}
});
