import { readdirSync, readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import type { EngineRequest } from "./engine.ts";
import { engineFunctions } from "./engine-functions.ts";
import { parse, TemplateError } from "./index.ts";

const dir = new URL("../../test/conformance/template/gotext/", import.meta.url);
const cases: EngineRequest[] = readdirSync(dir)
	.sort()
	.flatMap((file) => JSON.parse(readFileSync(new URL(file, dir), "utf8")) as EngineRequest[]);

describe("the text of a parsed template", () => {
	const texts = cases.filter((recorded) => recorded.options === undefined).map((recorded) => recorded.template);
	// A text that ends in `{` before an action can only be written with a trim marker, which the tree does not keep.
	const parsable = texts.filter((text) => !String(tryParse(text) ?? "{{{").includes("{{{"));

	it("exists for most recorded templates", () => {
		expect(parsable.length).toBeGreaterThan(0.75 * texts.length);
	});

	it.each(parsable)("%j parses again to the same tree", (text) => {
		const parsed = parse({ name: "t", text, functions: engineFunctions });
		const again = parse({ name: "t", text: String(parsed), functions: engineFunctions });
		expect(String(again)).toBe(String(parsed));
		expect(again.templates).toEqual(parsed.templates);
	});
});

function tryParse(text: string): ReturnType<typeof parse> | undefined {
	try {
		return parse({ name: "t", text, functions: engineFunctions });
	} catch (error) {
		if (!(error instanceof TemplateError)) throw error;
		return undefined;
	}
}
