import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { silentLogger } from "../../lib/log/index.ts";
import { loadConfigText, type TemplateConfig } from "../config/index.ts";
import { excerptOf } from "../render/source-excerpt.ts";
import type { Pacer } from "../runner/index.ts";
import { loadTemplate } from "./load-template.ts";

const web = { ID: "web-1", Name: "web", Address: "10.0.0.1", Port: 80, Tags: ["blue"], ServiceMeta: { version: "2" } };
const guarded = { ...web, ID: "web-2", Address: "10.0.0.2", ServiceMeta: { route: "a.test", route_allow: "lan" } };
const data: Readonly<Record<string, unknown>> = {
	"health.service(web|passing)": [web],
	"health.service(mixed|passing)": [{ ...web, Address: "fd00::1" }, guarded, { ...web, ID: "web-3", Port: 0 }],
	"health.service(db|passing)": [],
	"health.service(HUSH-HUSH|passing)": [],
	"catalog.services": [{ Name: "web", Tags: ["blue"] }],
	"kv.block(pool)": "20",
	"kv.block(json)": '{"a": {"b": 1}}',
	"kv.list(users)": [{ Key: "a", Path: "users/a", Value: "x" }],
	"kv.list(none)": [],
	"vault.read(db)": { Data: { password: "hush-hush" } },
};

/** Returns the text, or else the message and the source line. */
async function render(engine: string, contents: string, { compat = false, partials = [] as string[] } = {}) {
	const [config] = loadConfigText(JSON.stringify({ template: { contents, engine, partials } }), "c.json").templates;
	try {
		const deps = { environment: {}, nowMs: () => 0, log: silentLogger, compat };
		const template = await loadTemplate(config as TemplateConfig, deps);
		const { result } = await template.execute(({ id }) => (Object.hasOwn(data, id) ? { value: data[id] } : undefined), {
			isSliceOver: () => false,
		} as Pacer);
		if ("failed" in result) throw result.failed;
		return { text: result.text };
	} catch (error) {
		return { message: (error as Error).message, excerpt: excerptOf(error) };
	}
}

/** Expects an error with this advice, and with its mark where the template has `‸`. */
async function expectMistake(engine: string, marked: string, advice: string): Promise<void> {
	const { message, excerpt } = await render(engine, marked.replace("‸", ""));
	const lines = marked.split("\n");
	const at = lines.findIndex((line) => line.includes("‸"));
	const line = lines[at] ?? "";

	expect(message).toContain(advice);
	expect(message).toContain(`:${at + 1}:`);
	expect(excerpt).toEqual([`  ${at + 1} | ${line.replace("‸", "")}`, `    | ${" ".repeat(line.indexOf("‸"))}^`]);
}

const inGo = (body: string) => `{{ range service "web" }}\n${body}\n{{ end }}`;
const inHandlebars = (body: string) => `{{#each (service "web")}}\n${body}\n{{/each}}`;

describe("a Go template", () => {
	it.each([
		[inGo("{{ ‸.port }}"), "did you mean Port?"],
		[inGo("{{ ‸.Meta }}"), "did you mean ServiceMeta?"],
		[inGo("{{ ‸.Host }}"), "the available fields are"],
		[inGo("{{ ‸.Key }}"), "an outer loop needs a variable"],
		['{{ key "pool" | ‸default "5" }}', "keyOrDefault KEY VALUE"],
		[inGo('{{ range ‸service "{{ .Name }}" }}{{ end }}'), "braces inside quotes are not expanded"],
		[inGo("{{ ‸.HostPort }}"), "entriesFor"],
		[inGo("{{ ‸Address }}"), "write .Address"],
		[inGo("{{ ‸. }}"), "a record cannot be printed"],
		[inGo("{{ ‸.ServiceMeta }}"), "a map cannot be printed"],
		[inGo('{{ ‸printf "%s:%s" .Address .Port }}'), "%d for an integer"],
		[inGo("{{ range .Tags }}{{ ‸.Port }}{{ end }}"), "keep an outer record in a variable"],
		[inGo("{{ if .Port ‸== 80 }}{{ end }}"), "compare with eq"],
		[inGo("{{ .ServiceMeta‸.my-key }}"), "read a key with a dash by index"],
		[inGo('{{ join ‸.Tags "," }}'), "check the order of the arguments"],
		['{{ ‸service "web" }}', "a list of records cannot be printed"],
		["{{ ‸. }}", "there is no data here"],
		["{{ range ‸.Services }}{{ end }}", "there is no data here"],
		['{{ define "a" }}{{ ‸.Name }}{{ end }}{{ template "a" }}', "pass the record in the call"],
		['{{ define "a" }}{{ ‸printf "%s:%d" .Address .Port }}{{ end }}{{ template "a" }}', "pass the record in the call"],
		['{{ define "a" }}{{ ‸$.Name }}{{ end }}{{ template "a" }}', "pass the record in the call"],
		["{{ range services }}{{ ‸.Port }}{{ end }}", "pass the name to service"],
		['{{ range ‸services "web" }}{{ end }}', "for the instances of one, use service"],
		["{{ range ‸service }}{{ end }}", "to list all services, use services"],
		["{{ range service ‸web }}{{ end }}", "put a text in double quotes"],
		['{{ ‸index (service "db") 0 }}', "the list is empty, because health.service(db|passing) has no results"],
		['{{ ‸index (ls "none") 1 }}', "the list is empty, because kv.list(none) has no results"],
		['{{ ‸add (key "pool") 1 }}', "convert it with parseInt"],
		['{{ ‸entriesFor "caddy" services }}', "use proxy for any other program"],
		["a\n‸{{ range services }}\n{{ if 1 }}{{ end }}\n\n", "the range on line 2 is never closed; add {{ end }}"],
		["‸{{ range services }}\n  {{ if 1 }}\n{{ end }}\n", "perhaps for the if on line 2"],
		["‸{{ if 0 }}\n{{ else if 1 }}\n", "the if on line 1 is never closed"],
		["{{ if 1 }}{{ end }}‸{{ end }}", "no block is open here"],
		['{{ key "pool" ‸}\n{{ key "pool" }}', "the action is not closed"],
		["{{‸#each (services)}}{{/each}}", "this is Handlebars' syntax"],
		["{{ $name := 1 }}{{ ‸$nme }}", "did you mean $name?"],
		['{{ service "web where Service.Meta.version == "‸2"" }}', "in backticks"],
		['{{ parseJSON "{"‸a": 1}" }}', "in backticks"],
		[inGo('{{ if ‸contains .Tags "blue" }}{{ end }}'), "swap the arguments: contains VALUE LIST"],
		[inGo('{{ if .Tags | ‸in "blue" }}{{ end }}'), "swap the arguments: in LIST VALUE"],
		[inGo('{{ ‸replaceAll .ID "-" "_" }}'), 'write replaceAll "-" "_" TEXT'],
		['{{ range (‸split (key "pool") ",") }}{{ end }}', 'write split "," TEXT'],
		[inGo("{{‸{ .Port }}}"), "trim it with { {{-"],
		['{{"a"‸: 1}}', 'write {{ "{{" }}'],
		["{{1‸,2},{3,4}}", 'write {{ "{{" }}'],
		[inGo("{{ if not ‸@last }},{{ end }}"), "{{ if $i }},{{ end }}"],
	])("%j fails with advice", (text, advice) => expectMistake("go", text, advice));

	it.each([
		[inGo("{{ .ServiceMeta.none }}{{ if .NodeMeta }}x{{ end }}{{ .Tags }}"), "\n[blue]\n"],
		[
			'{{ with key "json" | parseJSON }}{{ .none }} {{ .a }} {{ printf "%s" .none }}{{ end }}',
			"<no value> map[b:1] %!s(<nil>)",
		],
		['{{ define "a" }}{{ if .Name }}{{ .Name }}{{ else }}-{{ end }}{{ end }}{{ template "a" }}', "-"],
		[
			'{{ printf "%s" "%!d(text)" }} {{ printf "%v" (index (service "web") 0).ServiceMeta }}',
			"%!d(text) map[version:2]",
		],
		[
			'{{ range service "mixed" | entriesFor "proxy" }}{{ .SafeName }} {{ .HostPort }};{{ end }}',
			"web-1 [fd00::1]:80;",
		],
		['{{ $s := "," }}{{ split $s "a,b" }} {{ "a" | split $s }} {{ "a,b" | replaceAll $s "-" }}', "[a b] [a] a-b"],
		[inGo('{{ replaceAll "X" .ID "X" }} {{ contains "blue" .Tags }} {{ in "web db" .Name }}'), "\nweb-1 true true\n"],
		[inGo("{ {{- .Port }}}"), "\n{80}\n"],
	])("%j is correct", async (contents, text) => expect(await render("go", contents)).toEqual({ text }));

	it("keeps Go's texts with -compat", async () => {
		const compat = { compat: true };
		expect(await render("go", "{{ if 1 }}\n\n", compat)).toEqual({
			message: "(dynamic): parse: template: :3: unexpected EOF",
			excerpt: [],
		});
		expect(await render("go", '{{ .A }} {{ printf "%s" 1 }}', compat)).toEqual({ text: "<no value> %!s(int=1)" });
		const swapped = inGo('{{ contains .Tags "blue" }} {{ replaceAll .ID "-" "_" }}');
		expect(await render("go", swapped, compat)).toEqual({ text: "\nfalse _\n" });
	});
});

const inline = (body: string) => `{{#*inline "p"}}${body}{{/inline}}`;

describe("a Handlebars template", () => {
	it.each([
		[inHandlebars("{{‸port}}"), "did you mean Port?"],
		[inHandlebars("{{#if ‸port}}x{{/if}}"), "did you mean Port?"],
		[inHandlebars("{{‸Weights.passing}}"), "did you mean Passing?"],
		[inHandlebars("‸{{this}}"), "a record cannot be printed"],
		[inHandlebars("‸{{ServiceMeta}}"), "a map cannot be printed"],
		[inHandlebars("{{#each Tags}}{{‸Port}}{{/each}}"), "write ../Port"],
		[inHandlebars("{{‸@indx}}"), "did you mean index?"],
		[inHandlebars("{{#if (eq Status ‸passing)}}{{/if}}"), "put it in quotes"],
		[inHandlebars("‸{{#if Port == 80}}{{/if}}"), "compare with eq"],
		[inHandlebars("‸{{#if Port eq 80}}{{/if}}"), "if takes one argument"],
		[inline("{{‸port}}") + inHandlebars("{{> p weight=1}}"), "did you mean Port?"],
		[inline("{{#if ‸port}}{{/if}}") + inHandlebars("{{> p}}"), "did you mean Port?"],
		['{{#each (ls "users")}}‸{{key}}{{/each}}', "did you mean Key?"],
		['‸{{service "web"}}', "a list of records cannot be printed"],
		['{{#with (service "web")}}{{‸Port}}{{/with}}', "this is a list"],
		["{{‸Address}}", "there is no data here"],
		['{{#each ‸(service "web" tag="blue")}}{{/each}}', "no named arguments"],
		['{{#each ‸(services "web")}}{{/each}}', "use service"],
		['{{#each ‸(key "pool")}}{{/each}}', "each cannot loop over a string"],
		['{{#with ‸(index (service "db") 0)}}{{/with}}', "because health.service(db|passing) has no results"],
		["a\n  ‸{{#each (services)}}\n", "{{#each}} is never closed"],
		[inHandlebars("{id={{ID}},port={{Port}}‸}"), "this } is read as a part of the tag"],
		[inHandlebars('{"a":{"b":{{{Port}}}‸}}'), "this } is read as a part of the tag"],
		["{ {{#if 1}}{{ID~}}}{{else}}}{{/if}}‸}", "as in {{Port~}} }"],
		[inHandlebars("a ‸{{{ID}}={{Port}} }"), "if this { belongs to the file, put a space after it"],
		["‸{{{#each (services)}}{{/each}} }", "as in { {{~Port}}"],
		['‸{{"a": 1}}', "to print them, write \\{{"],
		[inHandlebars("{{#unless ‸first}},{{/unless}}"), "did you mean @first?"],
		[inHandlebars("{{#each Tags}}{{#unless ‸last}},{{/unless}}{{/each}}"), "did you mean @last?"],
		[inHandlebars("{{#if ‸Tags.blue}}{{/if}}"), '(contains "blue" Tags)'],
		[inHandlebars("{{#each Tags}}{{‸last}}{{/each}}"), "did you mean @last?"],
		[inHandlebars("{{#if ‸index}},{{/if}}"), "did you mean @index?"],
		[inHandlebars("{{#each ServiceMeta}}{{toJSON ‸key}}{{/each}}"), "did you mean @key?"],
		[inHandlebars("{{‸root.Name}}"), "did you mean @root?"],
		[inHandlebars("‸{{#if !@last}},{{/if}}"), "and, or and not"],
		['‸{{#each (service "web where Service.Meta.version == "2"")}}{{/each}}', "in single quotes"],
		['‸{{#each (service `web where Service.Meta.version == "2"`)}}{{/each}}', "in straight quotes"],
		[inHandlebars('‸{{replaceAll "-", "_", ID}}'), "with spaces, not commas"],
		[inHandlebars('‸{{replaceAll ID "-" "_"}}'), 'write replaceAll "-" "_" TEXT'],
		[inHandlebars('{{#if ‸(contains Tags "blue")}}{{/if}}'), "contains VALUE LIST"],
		[inHandlebars('{{#if ‸(in "blue" Tags)}}{{/if}}'), "in LIST VALUE"],
		[inHandlebars('{{#if ‸(containsAll Tags "blue")}}{{/if}}'), 'write contains "blue" LIST'],
	])("%j fails with advice", (text, advice) => expectMistake("handlebars", text, advice));

	it.each([
		[
			inHandlebars('{{ServiceMeta.none}}{{#if NodeMeta.rack}}x{{/if}}{{Tags.[3]}}{{lookup this "a"}}{{Tags}}'),
			"blue\n",
		],
		[inline("{{Port}}{{#if backup}} {{backup}}{{/if}}") + inHandlebars("{{> p}};"), "\n80;\n"],
		[inline("{{Port}}{{weight}}") + inHandlebars("{{> p}};{{> p weight=1}}"), "\n80;801\n"],
		[`${inline('{{or size "-"}}{{@first}}{{toJSON this.services}}')}{{> p}}`, "-null"],
		['{{#each (ls "users")}}{{@key}}{{/each}}', "0"],
		['{{#with (parseJSON (key "json"))}}{{a.none}}{{none.b}}{{a.b}}{{/with}}', "1"],
		[inHandlebars("{ {{~Port~}} } {{{Port}}} {{index}}"), "{80} 80 0\n"],
		['{{#with (parseJSON (key "json"))}}{{#if first}}x{{/if}}{{last}}{{/with}}', ""],
		['{{#with "," as |s|}}{{join "-" (split s "a,b")}}{{/with}}', "a-b"],
	])("%j is correct", async (contents, text) => expect(await render("handlebars", contents)).toEqual({ text }));
});

it.each([
	["go", "part.ctmpl", "a\n{{ .port }}", inGo('{{ template "part.ctmpl" . }}')],
	["handlebars", "part.hbs", "a\n{{ port }}", inHandlebars("{{> part}}")],
])("a mistake in a %s partial shows the partial's line", async (engine, name, partial, contents) => {
	const dir = mkdtempSync(join(tmpdir(), "template-mistakes-"));
	onTestFinished(() => rmSync(dir, { recursive: true }));
	writeFileSync(join(dir, name), partial);

	const { message, excerpt } = await render(engine, contents, { partials: [join(dir, name)] });
	expect(message).toMatch(/template: part(?:\.ctmpl)?:2:3: /);
	expect(excerpt).toEqual([`  2 | ${partial.slice(2)}`, "    |    ^"]);
});

it.each([
	["go", '{{ secret "db" "password=hush-hush" | toUper }}'],
	["go", '{{ secret "db"\n  "password=hush-hush }}'],
	["handlebars", "{{nope (secret 'db' 'password=hush-hush')}}"],
	["go", `{{ secret "db" 'password=hush-hush' }}`],
	["go", '{{ secret "" "password=hush-hush" }}'],
	["handlebars", '{{secret "db" "password=hush-hush-hush-hush" = }}'],
	["go", 'hush-hush {{ with secret "db" }}{{ .data }}{{ end }}'],
	["go", '{{ with secret "db" }}{{ index (service (toUpper .Data.password)) 0 }}{{ end }}'],
	["go", '{{ with secret "db" }}{{ printf "%d" .Data.password }}{{ end }}'],
	["handlebars", '{{#with (secret "db")}}{{Data}}{{/with}}'],
])("the error of the %s template %j shows no secret", async (engine, contents) => {
	const { message, excerpt } = await render(engine, contents);
	expect(excerpt).toHaveLength(2);
	expect(`${message} ${excerpt}`).not.toMatch(/hush/i);
});

it.each([
	["{{Port}}}", /^\}b/],
	["{{Port ; }}", /^; \}\}/],
])("shows the place of %s in a long line of tags", async (tag, place) => {
	const { excerpt = [] } = await render("handlebars", `a\n${"{{ID}} ".repeat(50)}${tag}${"b".repeat(200)}`);
	const [line = "", mark = ""] = excerpt;
	expect(line.slice(mark.indexOf("^"))).toMatch(place);
});

it("shows only the part of a long line around the mistake", async () => {
	const { excerpt = [] } = await render("go", `${"a\t".repeat(500)}{{ nope }}${"b".repeat(1_000)}`);
	const [line = "", mark = ""] = excerpt;
	expect(line.length).toBeLessThan(200);
	expect(line.slice(mark.indexOf("^"))).toMatch(/^nope/);
});
