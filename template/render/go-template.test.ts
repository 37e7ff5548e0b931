import { expect, it } from "vitest";
import { silentLogger } from "../../lib/log/index.ts";
import type { TemplateConfig } from "../config/index.ts";
import * as go from "../gotmpl/index.ts";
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

async function rendered(text: string, isSliceOver: () => boolean) {
	let pieces = 1;
	const template = await loadGoTemplate("t", text, config, {
		environment: {},
		nowMs: () => 0,
		log: silentLogger,
		compat: false,
	});

	const pacer = {
		isSliceOver,
		startNextSlice: () => {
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
])("pauses between statements do not change the text: %s", async (text) => {
	const whole = await rendered(big + text, () => false);
	const inPieces = await rendered(big + text, () => true);
	expect(inPieces.text).toBe(whole.text);
	expect(whole.pieces).toBe(1);
	expect(inPieces.pieces).toBeGreaterThan(10);
});

const long = JSON.stringify(JSON.stringify({ list: Array.from({ length: 20_000 }, (_, at) => at) }));

it.each(["parseJSON", "parseYAML"])("%s reads long texts, and reports mistakes at its place", async (parse) => {
	const { text } = await rendered(`{{ index (${parse} ${long}).list 19999 }}`, () => true);
	expect(text).toBe("19999");
	const broken = `\n{{ ${parse} ${long.replace("]", ",1e999,[")} }}`;
	await expect(rendered(broken, () => true)).rejects.toThrow(new RegExp(`:2:3: .* error calling ${parse}: `));
});

it.each([
	["{{ $n := 0 }}{{ print ($n = add $n 1) NESTED $n }}", "1 1 1"],
	[
		'{{ scratch.Set "n" 0 }}{{ print (scratch.Set "n" (add (scratch.Get "n") 1)) NESTED }} {{ scratch.Get "n" }}',
		"1 1",
	],
	['{{ $m := sprig_dict "a" 0 }}{{ print $m.a (len (sprig_set $m "a" 5)) NESTED $m.a }}', "0 1 1 5"],
	["{{ $a := 1 }}{{ if and ($a := 2) NESTED }}{{ $a }}{{ end }}{{ $a }}", "21"],
	["{{ $a := 1 }}{{ range sprig_list ($a := 2) NESTED }}{{ . }}{{ end }}{{ $a }}", "211"],
])("a statement evaluates nothing twice: %s", async (text, wanted) => {
	const whole = `{{ define "x" }}${big}{{ end }}${text.replace("NESTED", '(len (slice (executeTemplate "x") 0 1))')}`;
	expect((await rendered(whole, () => true)).text).toBe(wanted);
});

it("evaluates a long action", async () => {
	const { text } = await rendered(
		`{{ and${" 1".repeat(3000)} (print${" 1".repeat(3000)}) | len${" | print".repeat(3000)} }}`,
		() => true,
	);
	expect(text).toBe("5999");
});

it("repeats an iteration only if a field that it reads has changed, or if it executes a partial", async () => {
	const item = go.structType("Item", { Name: go.stringType });
	const whole = go.structType("Whole", { Mark: go.stringType, Items: go.sliceOf(go.pointerTo(item)) });
	const text =
		'{{ define "part" }}{{ scratch.Get "count" }}{{ end }}{{ $all := . }}{{ scratch.Set "count" (len .Items) }}' +
		'{{ range .Items }}{{ $all.Mark }}{{ if eq .Name "b" }}{{ tryTemplate "part" }}{{ end }}{{ end }}';
	const world = { environment: {}, nowMs: () => 0, log: silentLogger, compat: false };
	const template = await loadGoTemplate("t", text, config, world);
	let reads = 0;
	const counted = {
		get Name() {
			reads++;
			return "a";
		},
	};
	const Items = [counted, { Name: "b" }];

	const render = async (data: object) => {
		const execute = () =>
			template.render(go.goPointer(whole, data), { isSliceOver: () => false, startNextSlice: async () => {} });
		return [(await template.recorder.render(() => undefined, execute)).result, reads];
	};
	expect(await render({ Mark: "-", Items })).toEqual([{ text: "--2" }, 1]);
	expect(await render({ Mark: "-", Items: [...Items, { Name: "c" }] })).toEqual([{ text: "--3-" }, 1]);
	expect(await render({ Mark: "+", Items })).toEqual([{ text: "++2" }, 2]);
});

it.each([
	{ change: 'sprig_set $m "a" $n', list: "sprig_list $m", read: ".a", text: "1 2 " },
	{ change: 'sprig_set $m "a" $n', list: "sprig_list (sprig_list $m)", read: "(index . 0).a", text: "1 2 " },
	{ change: 'sprig_unset $m (print "k" $n)', list: "sprig_list $m", read: "len .", text: "1 0 " },
	{ change: "sprig_merge $m (sprig_dict (print $n) 1)", list: "sprig_list $m", read: "len .", text: "3 4 " },
	{ change: 'sprig_mergeOverwrite $m (sprig_dict "k1" $n)', list: "sprig_list $m", read: ".k1", text: "1 2 " },
	{ change: 'scratch.Set "a" $n', list: "sprig_list scratch", read: '.Get "a"', text: "1 2 " },
])("a second loop over $list shows the effect of $change", async ({ change, list, read, text }) => {
	const setUp = `{{ $m := sprig_dict "k1" 0 "k2" 0 }}{{ $list := ${list} }}`;
	const loops = `{{ range $n := sprig_list 1 2 }}{{ $_ := ${change} }}{{ range $list }}{{ ${read} }} {{ end }}{{ end }}`;

	expect((await rendered(setUp + loops, () => false)).text).toBe(text);
});
