import { expect, it } from "vitest";
import { silentLogger } from "../../lib/log/index.ts";
import { loadConfigText, type TemplateConfig } from "../config/index.ts";
import { type Dependency, type Fetched, keyDependency } from "../dependencies/index.ts";
import { excerptOf } from "../render/source-excerpt.ts";
import type { Pacer } from "../runner/index.ts";
import { loadTemplate } from "./load-template.ts";

const values: Readonly<Record<string, string>> = { "db/password": "hush-hush", "db/json": '{"password": "hush-json"}' };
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
	const deps = { environment: {}, nowMs: () => 0, log, compat: false, isolatesPartials };
	const template = await loadTemplate(config as TemplateConfig, deps);

	const received = new Map<string, Fetched>();
	const lookup = ({ id, kind }: Dependency) => (kind.startsWith("kv.") ? received.get(id) : { value: [] });
	const execute = () => template.execute(lookup, { isSliceOver: () => false } as Pacer);
	for (const dependency of (await execute()).used.filter(({ kind }) => kind.startsWith("kv.")))
		received.set(dependency.id, await fetch(dependency));
	return { result: (await execute()).result, logged };
}

it.each([
	["go", '{{ key "db/password" | parseInt }}'],
	["go", '{{ key "db/password" | toUpper | parseInt }}'],
	["go", '{{ key "db/password" | parseJSON }}'],
	["go", '{{ key "db/password" | multiply 2 }}'],
	["go", '{{ keyOrDefault "db/password" "" | sprig_fail }}'],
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
	expect(secrets?.texts).toEqual([values["db/json"], "hush-json"]);
});
