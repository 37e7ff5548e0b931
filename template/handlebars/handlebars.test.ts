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
	commandAtStart: true,
};
const data: Readonly<Record<string, unknown>> = {
	"kv.block(json)": '{"b":{"10":"x","9":"y"},"html":"<a&b>","n":12345678,"list":[1,2]}',
	"kv.block(long)": JSON.stringify({ list: Array.from({ length: 20_000 }, (_, at) => at) }),
	"kv.block(broken)": `[${"1,".repeat(20_000)}1e999`,
	"kv.block(apps)": '[{"env":"prod","services":["a"],"node":"n","key":"k"},{},"text"]',
	"kv.list(p)": [
		{ Key: "a/x", Path: "p/a/x", Value: "1" },
		{ Key: "b/y", Path: "p/b/y", Value: "2" },
	],
	"catalog.services": [
		{ Name: "api", Tags: ["v1", "v2"] },
		{ Name: "web", Tags: ["v2"] },
	],
};

async function render(text: string, more: Partial<TemplateConfig> = {}, warnings: string[] = []) {
	const log = { ...silentLogger, warn: (message: string) => void warnings.push(message) };
	const template = await loadHandlebarsTemplate(
		join(dir, "t.hbs"),
		text,
		{ ...config, ...more },
		{ environment: { HOME: "/root" }, nowMs: () => 0, log, compat: false },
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

	it("put the numbers among a map's keys before its words", async () => {
		const text = '{{#each (parseYAML "{default: d, 443: s, 80: h}")}}{{@key}} {{/each}}';
		expect((await render(text)).text).toBe("80 443 default ");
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
		['{{or "" "a" "b"}} {{or "" 0}} {{or null "c"}}', "a 0 c"],
		['{{and "a" "b"}} {{and "a" 0 "b"}}{{#if (and true false)}} wrong{{/if}}', "b 0"],
		['{{join "-" (split "," "a,b")}}', "a-b"],
		["{{{{raw}}}}a {{name}} {{#if x}}{{{{/raw}}}}", "a {{name}} {{#if x}}"],
		['{{#with (parseJSON "{\\"raw\\":[1,2]}")}}{{raw}} {{#raw}}{{this}};{{/raw}}{{/with}}', "1,2 1;2;"],
		['[{{log "said" level="error"}}]', "[]"],
	])("%s", async (text, wanted) => {
		expect(await render(text)).toEqual({ text: wanted, missing: [] });
	});

	it("can have any number of consecutive blocks", async () => {
		const text = '{{#if 1}}x{{else}}y{{/if}}{{^if 1}}{{^}}{{/if}}{{env (env "A")}}'.repeat(200);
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
		["a\n{{#if x}}\n{{/each}}", {}, /t\.hbs: parse: template: :2: \{\{#if\}\} is not closed before/],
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
		const inMap = '{{#with (parseJSON "{}")}}{{constructor}}{{toString}}{{/with}}';
		expect((await render(`{{#each (services)}}[${inMap}{{Tags.length}}]{{/each}}`)).text).toBe("[2][1]");
		await expect(render("{{#each (services)}}{{constructor}}{{/each}}")).rejects.toThrow("does not exist");
	});
});

describe("a function's name as an argument", () => {
	const apps = '(parseJSON (key "apps"))';
	const inline = (body: string) => `{{#*inline "p"}}${body}{{/inline}}`;

	it.each([
		["{{#each services}}{{/each}}", "(services)"],
		['{{#each service "api"}}{{/each}}', '(service "api")'],
		["{{#with node}}{{/with}}", "(node)"],
		['{{#if keyExists "a"}}{{/if}}', '(keyExists "a")'],
		["{{#unless env}}{{/unless}}", "(env ...)"],
		["{{#if 0}}{{else if services}}{{/if}}", "(services)"],
		["{{#each (byTag services)}}{{/each}}", "(services)"],
		["{{toJSON nodes}}", "(nodes)"],
		[`${inline("")}{{> p list=services}}`, "(services)"],
		[`${inline("")}{{> p services}}`, "(services)"],
		["{{#each (services)}}{{#each nodes}}{{/each}}{{/each}}", "(nodes)"],
		["{{#services}}{{#each Tags}}{{len nodes}}{{/each}}{{/services}}", "(nodes)"],
		["{{#each (services) as |s|}}{{#each s.Tags}}{{len nodes}}{{/each}}{{/each}}", "(nodes)"],
		[`{{#each ${apps}}}{{else}}{{len services}}{{/each}}`, "(services)"],
		[`{{#each ${apps}}}{{#each service name}}{{/each}}{{/each}}`, "(service name)"],
		[`${inline("{{#if eq a 1}}{{/if}}")}{{> p}}`, "(eq a 1)"],
	])("is an error in %s", async (text, call) => {
		const message = await render(`a\n${text}`).then(String, (error: Error) => error.message);
		expect(message).toMatch(/t\.hbs: parse: template: :2: \w+ is a function/);
		expect(message).toContain(`write ${call}`);
	});

	it.each([
		[`{{#each ${apps}}}{{#if env}}{{toUpper env}}{{else}}-{{/if}}{{/each}}`, "PROD--"],
		[`{{#each ${apps}}}{{#each services}}{{this}}{{/each}}{{or node "-"}}{{/each}}`, "an--"],
		['{{#with (parseJSON "{}")}}{{#each services}}{{else}}none{{/each}}{{/with}}', "none"],
		["{{#each (services) as |service key|}}{{#with service}}{{Name}}{{add key 1}}{{/with}}{{/each}}", "api1web2"],
		["{{#each (services)}}{{#if @key}}{{add @index 1}}{{/if}}{{/each}}", "2"],
		[`${inline("{{#if this.env}}{{else}}-{{/if}}{{#if ./services}}{{else}}-{{/if}}")}{{> p}}`, "--"],
		[`${inline('{{#if env}}{{toUpper env}}{{/if}}{{or service "-"}}')}{{> p}}`, "-"],
		[`${inline("{{#each services}}{{Name}}{{/each}};")}{{> p}}{{> p services=(services)}}`, ";apiweb;"],
		[`${inline("{{#each services}}{{this}}{{/each}}")}{{#each ${apps}}}{{> p}}{{/each}}`, "a"],
		[`${inline("{{#each services}}{{this}}{{/each}}")}{{#each ${apps}}}{{> (print "p")}}{{/each}}`, "a"],
		[
			`${inline(`{{#each ${apps}}}{{> @partial-block}}{{/each}}`)}{{#> p}}{{#each services}}{{this}}{{/each}}{{/p}}`,
			"a",
		],
	])("is no mistake in %s", async (text, wanted) => {
		const warnings: string[] = [];
		expect({ text: (await render(text, {}, warnings)).text, warnings }).toEqual({ text: wanted, warnings: [] });
	});

	it("may be a field of the element of for_each", async () => {
		expect((await render("{{#if env}}{{else}}-{{/if}}", { forEach: 'key "apps" | parseJSON' })).text).toBe("-");
	});

	it("is an unknown field if the context has that field in another letter case", async () => {
		const text = '{{#each (tree "p")}}{{#if key}}k{{else}}-{{/if}}{{/each}}';
		await expect(render(text)).rejects.toThrow("the field key does not exist");
	});

	it("causes a warning in a partial, because another template may pass it as a parameter", async () => {
		writeFileSync(join(dir, "outer.hbs"), "{{> inner}}");
		writeFileSync(join(dir, "inner.hbs"), "a\n{{#each services}}x{{/each}}");

		const warnings: string[] = [];
		expect((await render("{{> outer}}", {}, warnings)).text).toBe("a\n");
		expect(warnings).toEqual([expect.stringMatching(/partial "inner", line 2: services is a function.*\(services\)/)]);
	});
});

describe("a syntax error", () => {
	it.each([
		["{{#each (services)}}\n{{#if a}}{{/if}}\n", "{{#each}} is never closed; add {{/each}}"],
		["{{#if a}}\n{{#with b}}{{/with}}\n{{/each}}", "{{#if}} is not closed before {{/each}} on line 4"],
		["{{/each}}", "{{/each}} closes no block"],
		["{{each (services)}}\n{{/each}}", "each opens a block; write {{#each"],
		["{{if a}}b", "if opens a block; write {{#if"],
		["{{else}}", "{{else}} is outside of a block"],
		["{{Name}\n{{Port}}", "add }}"],
		["{{Name\nit's {{Port}}", "add }}"],
		["{{{Name}}\n", "add }}}"],
		['{{key "a}}\n{{key "b"}}', "closing quote"],
		["{{key 'a}}", "closing quote"],
		['{{#each (service "a)"}}\n{{/each}}', "closing parenthesis"],
		['{{#each service "a")}}\n{{/each}}', "opening parenthesis"],
		["{{!-- a }}\nb", "add --}}"],
		["{{ .Name }}", "Go's template syntax"],
		['{{ range service "api" }}\n{{ .Port }}{{ end }}', "Go's template syntax"],
		['{{ range (service "api") }}\n{{ end }}', "Go's template syntax"],
		['{{- key "a" }}', "Go's template syntax"],
		['{{ key "a" | toUpper }}', "Go's template syntax"],
		["{{ $a := 1 }}", "Go's template syntax"],
		["{{/* a */}}", "Go's template syntax"],
		["{{#if a}}{{ end }}\n", "Go's template syntax"],
		["{{a = }}", 'unexpected "= }}"'],
	])("in %j names its line and its cause", async (text, cause) => {
		const valid = `{{!-- {{#a}} --}}{{! " }}\\{{#b {{{{raw}}}}{{#c{{{{/raw}}}}{{#each [d)] as |e|}}{{print "}}" .}}{{^}}{{end}}{{/each}}`;
		const message = await render(`${valid}\n${text}`).then(String, (error: Error) => error.message);
		expect(message).toContain("t.hbs: parse: template: :2: ");
		expect(message).toContain(cause);
	});

	it("in a partial names the partial, once it is used", async () => {
		writeFileSync(join(dir, "broken.hbs"), "a\n{{#if a}}");
		expect((await render("{{#if 0}}{{> broken}}{{/if}}b")).text).toBe("b");
		await expect(render("{{> broken}}")).rejects.toThrow('partial "broken": parse: template: :2: {{#if}} is never');
	});
});

it("names the line of a failing block, although an earlier block is the same", async () => {
	await expect(render('{{#if 0}}{{parseInt "x"}}{{/if}}\n{{#if 1}}{{parseInt "x"}}{{/if}}')).rejects.toThrow(":2:");
});
