import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it } from "vitest";
import { silentLogger } from "../../lib/log/index.ts";
import type { TemplateConfig } from "../config/index.ts";
import { loadGoTemplate } from "./go-template.ts";

const config = {
	destination: "",
	errorOnMissingKey: false,
	leftDelimiter: "{{",
	rightDelimiter: "}}",
	functionDenylist: [],
	onStale: "keep",
	partials: [],
} as unknown as TemplateConfig;

const big = "{{ range loop 2000 }}{{ . }} {{ end }}";

async function rendered(text: string, due: () => boolean) {
	let pieces = 1;
	const template = await loadGoTemplate("t", text, config, {
		environment: {},
		nowMs: () => 0,
		log: silentLogger,
		compat: false,
	});
	const pacer = {
		due,
		rest: () => {
			pieces++;
			return Promise.resolve();
		},
	};
	const { result } = await template.recorder.render(
		() => undefined,
		() => template.render(null, pacer),
	);
	if ("failed" in result) throw result.failed;
	return { text: result.text, pieces };
}

it.each([
	`{{ define "x" }}${big}{{ end }}a{{ executeTemplate "x" | toUpper }}b{{ executeTemplate "x" }}c`,
	`{{ define "x" }}${big}{{ end }}{{ $a := executeTemplate "x" }}{{ printf "%s|%s" (executeTemplate "x") $a }}`,
	`{{ define "y" }}${big}{{ end }}{{ define "x" }}<{{ . }}{{ executeTemplate "y" }}{{ executeTemplate "y" }}>{{ end }}` +
		`{{ range loop 3 }}{{ executeTemplate "x" . }}{{ end }}{{ if executeTemplate "x" 1 }}yes{{ end }}`,
])("a nested template can be paused: %s", async (text) => {
	const whole = await rendered(text, () => false);
	const inPieces = await rendered(text, () => true);
	expect(inPieces.text).toBe(whole.text);
	expect(whole.pieces).toBe(1);
	expect(inPieces.pieces).toBeGreaterThan(10);
});

it("functions with effects are called once", async () => {
	const folder = mkdtempSync(join(tmpdir(), "nested-"));
	const plugin = join(folder, "plugin");
	writeFileSync(plugin, `#!/bin/sh\necho called >> "$0.log"; echo out\n`, { mode: 0o755 });
	const text = `{{ define "x" }}${big}{{ end }}{{ printf "%s%.3s" (plugin "${plugin}") (executeTemplate "x") }}`;
	const { text: written, pieces } = await rendered(text, () => true);
	expect(written).toBe("out0 1");
	expect(pieces).toBeGreaterThan(5);
	expect(readFileSync(`${plugin}.log`, "utf8")).toBe("called\n");
	rmSync(folder, { recursive: true });
});

const long = JSON.stringify(JSON.stringify({ list: Array.from({ length: 20_000 }, (_, at) => at) }));

it.each(["parseJSON", "parseYAML"])("%s can be paused, and reports mistakes at its place", async (parse) => {
	const { text, pieces } = await rendered(`{{ index (${parse} ${long}).list 19999 }}`, () => true);
	expect(text).toBe("19999");
	expect(pieces).toBeGreaterThan(15);
	const broken = `\n{{ ${parse} ${long.replace("]", ",1e999,[")} }}`;
	await expect(rendered(broken, () => true)).rejects.toThrow(new RegExp(`:2:3: .* error calling ${parse}: `));
});

it.each([
	["{{ $n := 0 }}{{ print ($n = add $n 1) PAUSE $n }}", "1 1 1"],
	['{{ scratch.Set "n" 0 }}{{ print (scratch.Set "n" (add (scratch.Get "n") 1)) PAUSE }} {{ scratch.Get "n" }}', "1 1"],
	['{{ $m := sprig_dict "a" 0 }}{{ print $m.a (len (sprig_set $m "a" 5)) PAUSE $m.a }}', "0 1 1 5"],
	["{{ $a := 1 }}{{ if and ($a := 2) PAUSE }}{{ $a }}{{ end }}{{ $a }}", "21"],
	["{{ $a := 1 }}{{ range sprig_list ($a := 2) PAUSE }}{{ . }}{{ end }}{{ $a }}", "211"],
])("a paused statement evaluates nothing twice: %s", async (text, wanted) => {
	for (const pausing of [`(len (parseJSON ${long}))`, '(len (slice (executeTemplate "x") 0 1))']) {
		const whole = `{{ define "x" }}${big}{{ end }}${text.replace("PAUSE", pausing)}`;
		const paused = await rendered(whole, () => true);
		expect(paused.text).toBe(wanted);
		expect(paused.pieces).toBeGreaterThan(5);
	}
});

it("a long action can be paused", async () => {
	const { text, pieces } = await rendered(
		`{{ and${" 1".repeat(3000)} (print${" 1".repeat(3000)}) | len${" | print".repeat(3000)} }}`,
		() => true,
	);
	expect(text).toBe("5999");
	expect(pieces).toBeGreaterThan(30);
});
