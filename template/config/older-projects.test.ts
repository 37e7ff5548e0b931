import { expect, test } from "vitest";
import { parseConfigLayer } from "./file-schema.ts";
import { parseCommandLine } from "./flags.ts";

test.each([[["-consul", "agent:8500"]], [["--consul=agent:8500"]]])("%j sets the address, with a warning", (args) => {
	const current = parseCommandLine(["-consul-addr", "agent:8500"]);
	expect(current.warnings).toEqual([]);

	expect(parseCommandLine(args)).toEqual({
		...current,
		warnings: ["option -consul is deprecated; use -consul-addr"],
	});
});

test("a JSON file may have trailing commas, and its strings keep theirs", () => {
	const strict = String.raw`{"template": [{"contents": "[\"a\",]", "destination": "b"}]}`;
	const lenient = String.raw`{"template": [{"contents": "[\"a\",]", "destination": "b", } , ] , }`;

	expect(parseConfigLayer(lenient, "f.json")).toEqual(parseConfigLayer(strict, "f.json"));
	expect(JSON.stringify(parseConfigLayer(lenient, "f.json"))).toContain(",]");
});

test("an error after a trailing comma has its position in the file", () => {
	expect(() => parseConfigLayer('{"template": [{},], "wait" 1}', "f.json")).toThrow('f.json:1:28: expected ":"');
});
