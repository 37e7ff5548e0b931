import { expect, it } from "vitest";
import { silentLogger } from "../../lib/log/index.ts";
import { Redactor } from "../../lib/secrets/redactor.ts";
import { loadConfigText, type TemplateConfig } from "../config/index.ts";
import { type Dependency, type Fetched, keyDependency } from "../dependencies/index.ts";
import type { DerivedTexts } from "../render/derived-secrets.ts";
import { excerptOf } from "../render/source-excerpt.ts";
import type { Pacer } from "../runner/index.ts";
import { loadTemplate } from "./load-template.ts";

const values: Readonly<Record<string, string>> = {
	"db/password": "hush-hush",
	"db/url": "payments.service.hush",
	"db/json": '{"password": "hush-json", "pin": 73914682}',
};
const pairs = Object.entries(values).map(([Key, value]) => ({ Key, Value: btoa(value), Flags: 0, Secret: true }));
const respond = async (value: unknown) => ({ value, index: 1 });
const client = {
	kv: { get: (key: string) => respond(pairs.find(({ Key }) => Key === key)), list: () => respond(pairs) },
};
const fetch = (dependency: Dependency) => dependency.fetch({ client } as never, {} as never);

/** Renders with the secret keys as their dependencies deliver them. Every service has no instances. */
async function render(engine: string, contents: string, isolatesPartials = false) {
	const [config] = loadConfigText(JSON.stringify({ template: { contents, engine } }), "c.json").templates;
	const logged: string[] = [];
	const log = { ...silentLogger, warn: (line: string) => void logged.push(line) };
	const [redactor, outputRedactor] = [new Redactor(), new Redactor()];
	const hide = (id: string, { all, names }: DerivedTexts) => {
		redactor.add(id, names);
		outputRedactor.add(id, all);
	};
	const deps = {
		environment: {},
		nowMs: () => 0,
		log,
		compat: false,
		isolatesPartials,
		hide,
	};
	const template = await loadTemplate(config as TemplateConfig, deps);

	const received = new Map<string, Fetched>();
	const lookup = ({ id, kind }: Dependency) =>
		kind.startsWith("kv.") ? received.get(id) : { value: kind === "catalog.services" ? [{ Name: "payments" }] : [] };
	const execute = () => template.execute(lookup, { isSliceOver: () => false } as Pacer);
	for (const dependency of (await execute()).used.filter(({ kind }) => kind.startsWith("kv.")))
		received.set(dependency.id, await fetch(dependency));
	for (const [id, { secrets }] of received) redactor.add(id, secrets?.texts);

	const { result, used } = await execute();
	return { result, logged, lastQuery: redactor.redact(used.at(-1)?.id ?? ""), outputRedactor };
}

it.each([
	["go", '{{ key "db/password" | parseInt }}'],
	["go", '{{ key "db/password" | toUpper | parseInt }}'],
	["go", '{{ key "db/password" | parseJSON }}'],
	["go", '{{ key "db/password" | multiply 2 }}'],
	["go", '{{ keyOrDefault "db/password" "" | sprig_fail }}'],
	["go", '{{ key "db/password" | toUpper | sprig_fail }}'],
	["handlebars", '{{log (toUpper (key "db/password")) level="warn"}}{{sprig_fail (toUpper (key "db/password"))}}'],
	["go", '{{ range key "db/password" | toUpper }}{{ end }}'],
	["go", 'hush-hush {{ key "db/password" | printf "%d" }}'],
	["go", '{{ index (service (key "db/password" | toUpper)) 0 }}'],
	["go", '{{ (key "db/json" | parseJSON).password | sprig_fail }}'],
	["go", '{{ range ls "db" }}{{ .Value | parseInt }}{{ end }}'],
	["go", '{{ range tree "db" }}{{ (.Value | parseJSON).password | sprig_fail }}{{ end }}'],
	["handlebars", '{{parseInt (toUpper (key "db/password"))}}'],
	["handlebars", 'hush-hush {{#each (ls "db")}}{{value}}{{/each}}'],
	["handlebars", '{{#with (parseJSON (key "db/json"))}}{{sprig_fail password}}{{/with}}'],
])("the error of the %s template %j shows no secret key's value", async (engine, contents) => {
	const { result, logged } = await render(engine, contents);
	const failed = "failed" in result ? result.failed : undefined;
	expect(excerptOf(failed)).toHaveLength(2);
	expect([failed?.message, ...excerptOf(failed), ...logged].join("\n")).not.toMatch(/hush/i);
});

it("the reason why a balancer's partial has failed shows no secret key's value", async () => {
	const contents = '{{ define "p" }}{{ key "db/password" | toUpper | parseInt }}{{ end }}{{ tryTemplate "p" }}';
	const { result } = await render("go", contents, /* isolatesPartials */ true);
	expect(result).toEqual({ text: expect.stringMatching(/^failed-partial .*parseInt.*\[redacted\]/) });
	expect(JSON.stringify(result)).not.toMatch(/hush/i);
});

it("gives the log and the status the strings of a JSON value to hide", async () => {
	const { secrets } = await fetch(keyDependency("db/json"));
	expect(secrets?.texts).toEqual([values["db/json"], "hush-json", "73914682"]);
});

it.each([
	["go", '{{ key "db/password" | toUpper | printf "user/%s" | keyExists }}', "kv.get(user/[redacted])"],
	["go", '{{ printf "user/%s" (key "db/password") | toUpper | keyExists }}', "kv.get([redacted])"],
	["go", '{{ key "db/password" | split "s" | join "_" | service }}', "health.service([redacted]|passing)"],
	["go", '{{ slice (key "db/password" | printf "%s......") 1 7 | keyExists }}', "kv.get([redacted])"],
	["go", '{{ range ls "db" }}{{ .Value | toTitle | sha256Hex | keyExists }}{{ end }}', "kv.get([redacted])"],
	["go", '{{ sprig_dict "a" (key "db/password") | toJSON | md5sum | keyExists }}', "kv.get([redacted])"],
	[
		"go",
		'{{ define "p" }}x{{ key "db/password" }}{{ end }}{{ executeTemplate "p" | toUpper | keyExists }}',
		"kv.get([redacted])",
	],
	["go", '{{ (key "db/json" | parseJSON).pin | add 1 | printf "%.0f" | keyExists }}', "kv.get([redacted])"],
	["handlebars", '{{keyExists (toUpper (key "db/password"))}}', "kv.get([redacted])"],
	["handlebars", '{{keyExists (join "_" (split "-" (toUpper (key "db/password"))))}}', "kv.get([redacted])"],
])("the query of the %s template %j, whose name is made from a secret, is hidden", async (engine, contents, shown) => {
	expect((await render(engine, contents)).lastQuery).toBe(shown);
});

it.each([
	'{{ key "db/password" | toUpper }}{{ "PAYMENTS" | toLower | service }}',
	'{{ $d := sprig_dict "a" (key "db/password") "b" (print "pay" "ments") }}{{ index $d "b" | service }}',
	'{{ printf "payments:%s" (key "db/password") | split "-" }}{{ service "payments" }}',
	'{{ key "db/url" | split "." }}{{ service "payments" }}',
	'{{ key "db/url" | split "." }}{{ range services }}{{ service .Name }}{{ end }}',
])("the ordinary query of %j stays visible beside a secret", async (contents) => {
	expect((await render("go", contents)).lastQuery).toBe("health.service(payments|passing)");
});

it("hides a changed secret in a line of the file that a check quotes, and keeps the rest of the line", async () => {
	const { result, outputRedactor } = await render("go", '{{ key "db/password" | toUpper | printf "pasword %s;" }}');
	expect(result).toEqual({ text: "pasword HUSH-HUSH;" });
	expect(outputRedactor.redact("line 1: pasword HUSH-HUSH;")).toBe("line 1: pasword [redacted];");
});
