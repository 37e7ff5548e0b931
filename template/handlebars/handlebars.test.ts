import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { silentLogger } from "../../lib/log/index.ts";
import { nodeClock } from "../../lib/node/index.ts";
import type { TemplateConfig } from "../config/index.ts";
import { createPacer } from "../runner/index.ts";
import { loadHandlebarsTemplate } from "./index.ts";

const dir = mkdtempSync(join(tmpdir(), "template-hbs-"));
afterAll(() => rmSync(dir, { recursive: true, force: true }));

const config: TemplateConfig = {
	destination: "",
	engine: "handlebars",
	commandTimeoutMs: 0,
	commandEnvironment: { pristine: false, custom: [], allow: [], deny: [] },
	backup: false,
	createDirs: true,
	errorOnMissingKey: false,
	leftDelimiter: "{{",
	rightDelimiter: "}}",
	functionDenylist: [],
	onStale: "keep",
	partials: [],
	limits: { checkTimeoutMs: 0, minBytes: 0, minMatches: [] },
	verifyTimeoutMs: 0,
	onFail: "keep",
	prune: false,
};
const data: Readonly<Record<string, unknown>> = {
	"kv.block(json)": '{"b":{"10":"x","9":"y"},"html":"<a&b>","n":12345678,"list":[1,2]}',
	"kv.block(long)": JSON.stringify({ list: Array.from({ length: 20_000 }, (_, at) => at) }),
	"kv.block(broken)": `[${"1,".repeat(20_000)}1e999`,
	"kv.list(p)": [
		{ Key: "a/x", Path: "p/a/x", Value: "1" },
		{ Key: "b/y", Path: "p/b/y", Value: "2" },
	],
	"catalog.services": [
		{ Name: "api", Tags: ["v1", "v2"] },
		{ Name: "web", Tags: ["v2"] },
	],
};

async function render(text: string, more: Partial<TemplateConfig> = {}) {
	const template = await loadHandlebarsTemplate(
		join(dir, "t.hbs"),
		text,
		{ ...config, ...more },
		{ environment: { HOME: "/root" }, nowMs: () => 0, log: silentLogger, compat: false },
	);
	const { result, missing } = await template.recorder.render(
		({ id }) => (Object.hasOwn(data, id) ? { value: data[id] } : undefined),
		() => template.render(null, createPacer(nodeClock)),
	);
	if ("failed" in result) throw result.failed;
	return { text: result.text, missing: missing.map(({ id }) => id) };
}

describe("Handlebars templates", () => {
	it.each(["parseJSON", "parseYAML"])("read long texts with %s, and report its mistakes", async (parse) => {
		const text = `{{#with (${parse} (key "long"))}}{{list.[19999]}}{{/with}}`;
		expect((await render(text)).text).toBe("19999");
		await expect(render(`{{${parse} (key "broken")}}`)).rejects.toThrow(`error calling ${parse}: `);
	});

	it("accept a long chain of else if", async () => {
		expect((await render(`{{#if 0}}${"{{else if 0}}".repeat(120)}{{else}}x{{/if}}`)).text).toBe("x");
	});

	it("end if they run for too long", async () => {
		await expect(render("{{#each (loop 1000000000)}}x{{/each}}")).rejects.toThrow("more than 500000 iterations");
		await expect(
			render("{{#with (loop 60000) as |l|}}{{#each (loop 9)}}{{#each l}}{{/each}}{{/each}}{{/with}}"),
		).rejects.toThrow("more than 500000 iterations");
	});

	it.each([
		["{{#each (services)}}{{@index}}{{Name}}{{#unless @last}},{{/unless}}{{/each}}", "0api,1web"],
		["{{#services}}{{Name}} {{/services}}", "api web "],
		[
			"{{#each (byTag (services)) as |list tag|}}{{tag}}:{{#each list}}{{Name}}{{/each}} {{/each}}",
			"v1:api v2:apiweb ",
		],
		[
			'{{#each (byKey (tree "p")) as |m k|}}{{k}}{{#each m as |pair key|}}{{key}}={{pair.Value}}{{/each}};{{/each}}',
			"ax=1;by=2;",
		],
		['{{#with (parseJSON (key "json"))}}{{html}} {{n}} {{list}}{{/with}}', "<a&b> 12345678 1,2"],
		['{{#each (lookup (parseJSON (key "json")) "b")}}{{@key}}{{this}} {{/each}}', "10x 9y "],
		[
			'{{toJSON (parseJSON (key "json"))}}',
			'{"b":{"10":"x","9":"y"},"html":"\\u003ca\\u0026b\\u003e","list":[1,2],"n":12345678}',
		],
		[
			'{{#if (eq (env "HOME") "/root" "x")}}home{{/if}} {{printf "%03d" 7}} {{len (services)}} {{add 1 2}}',
			"home 007 2 3",
		],
		[
			'{{scratchSet "k" 1}}{{scratchMapSet "m" "a" 2}}{{scratchGet "k"}}{{#each (scratchMapValues "m")}}{{this}}{{/each}}',
			"12",
		],
		['{{#*inline "x"}}<{{this}}>{{/inline}}{{> x "a"}}', "<a>"],
		["{{#each (loop 3)}}{{this}}{{/each}}", "012"],
		['{{or "" "a" "b"}} {{or "" 0}} {{or missing "c"}}', "a 0 c"],
		['{{and "a" "b"}} {{and "a" 0 "b"}}{{#if (and true false)}} wrong{{/if}}', "b 0"],
		['{{join "-" (split "," "a,b")}}', "a-b"],
		["[{{unknownField}}]", "[]"],
		["{{{{raw}}}}a {{name}} {{#if x}}{{{{/raw}}}}", "a {{name}} {{#if x}}"],
		['{{#with (parseJSON "{\\"raw\\":[1,2]}")}}{{raw}} {{#raw}}{{this}};{{/raw}}{{/with}}', "1,2 1;2;"],
		['[{{log "said" level="error"}}]', "[]"],
	])("%s", async (text, wanted) => {
		expect(await render(text)).toEqual({ text: wanted, missing: [] });
	});

	it("can have any number of consecutive blocks", async () => {
		const text = '{{#if 1}}x{{else}}y{{/if}}{{^a}}{{^}}{{/a}}{{env (env "A")}}'.repeat(200);
		expect((await render(text)).text).toBe("x".repeat(200));
	});

	it("record missing data and return neutral values", async () => {
		expect(await render('{{#service "api"}}x{{else}}none{{/service}}{{key "nope"}}')).toEqual({
			text: "none",
			missing: ["health.service(api|passing)", "kv.block(nope)"],
		});
	});

	it("find partials next to the template", async () => {
		writeFileSync(join(dir, "part.hbs"), "<{{Name}}>");
		expect((await render("{{#each (services)}}{{> part}}{{/each}}")).text).toBe("<api><web>");
	});

	it.each([
		["a\n{{#if x}}\n{{/each}}", {}, /t\.hbs: parse: template: :2: if doesn't match each/],
		["a\n{{nope 1}}", {}, /parse: template: :2: function "nope" not defined/],
		["{{> missing}}", {}, /partial "missing"/],
		['a\n\n  {{parseInt "x"}}', {}, /t\.hbs: execute: template: :3:2: .*parsing "x": invalid syntax/],
		["{{key}}", {}, /wrong number of args for key: want 1 got 0/],
		['{{env "X"}}', { functionDenylist: ["env"] }, /function is disabled/],
		["{{x}}", { leftDelimiter: "<<" }, /do not support custom delimiters/],
		["a\n{{x}}", { errorOnMissingKey: true }, /:2: .*"x" not defined/],
		[`a\n${"{{#if 1}}".repeat(100_000)}`, {}, /:2: nested more than 1000 levels/],
		[`{{#if 1}}${"{{else if 1}}".repeat(100_000)}{{/if}}`, {}, /nested more than 1000 levels/],
		[`{{env ${"(env ".repeat(100_000)}"A"${")".repeat(100_000)}}}`, {}, /nested more than 1000 levels/],
	])("%j is an error that names its line", async (text, more, message) => {
		await expect(render(text, more)).rejects.toThrow(message);
	});

	it("errors name partials that include themselves", async () => {
		writeFileSync(join(dir, "self.hbs"), "{{> self}}");
		await expect(render("{{> self}}")).rejects.toThrow("partials are nested too deeply");
	});

	it("cannot access methods and prototypes", async () => {
		expect((await render("{{#each (services)}}[{{constructor}}{{toString}}{{Tags.length}}]{{/each}}")).text).toBe(
			"[2][1]",
		);
	});
});
