import { expect, it } from "vitest";
import { createLogger } from "../../lib/log/index.ts";
import { nodeClock } from "../../lib/node/index.ts";
import { parseExactJson } from "../../lib/secrets/exact-json.ts";
import { loadConfigText, type TemplateConfig } from "../config/index.ts";
import { createPacer } from "../runner/index.ts";
import { loadTemplate } from "../units/load-template.ts";

const versioned =
	'{"data":{"password":"Tr0ub4dor","pin":"x1","port":5432,"id":123456789012345678},"metadata":{"version":1}}';
const data: Readonly<Record<string, unknown>> = {
	"vault.read(kv/a)": { Data: parseExactJson(versioned) },
	"nomad.var.block(shop)": { Path: "shop", Items: { user: "u", key: "Tr0ub4dor" } },
};

async function render(contents: string, engine = "go") {
	const lines: string[] = [];
	const log = createLogger({ level: "warn", clock: nodeClock, write: (line) => lines.push(line) });
	const [config] = loadConfigText(JSON.stringify({ template: { contents, engine } }), "c.json").templates;
	const template = await loadTemplate(config as TemplateConfig, {
		environment: {},
		nowMs: Date.now,
		log,
		compat: false,
	});
	const lookup = ({ id }: { id: string }) => (id in data ? { value: data[id] } : undefined);
	const { result, used } = await template.execute(lookup, createPacer(nodeClock));
	return { text: "text" in result ? result.text : result.failed.message, ids: used.map(({ id }) => id), lines };
}

it.each([
	['{{ eq .port "5432" }} {{ printf "%T" .port }} {{ add 1 .port.Int64 }}', "true json.Number 5433"],
	["{{ toJSON .id }} {{ toYAML .id }} {{ sprig_int .port }}", "123456789012345678 123456789012345678 5432"],
])("has Go's numbers: %s", async (body, expected) => {
	expect((await render(`{{ with (secret "kv/a").Data.data }}${body}{{ end }}`)).text).toBe(expected);
});

it("names the right expression if a template forgets .Data.data", async () => {
	const { text, lines } = await render('{{ with secret "kv/a" }}{{ .Data.password }}{{ .Data.other }}{{ end }}');
	expect(text).toBe("<no value><no value>");
	expect(lines).toEqual([expect.stringContaining("use .Data.data.password")]);
});

it.each([
	'{{ (secret "kv/a").Data.data.password | parseInt }}',
	'{{ (secret "kv/a").Data.data.password | toUpper | parseBool }}',
	'{{ (secret "kv/a").Data.data.password | parseJSON }}',
	'{{ (secret "kv/a").Data.data.pin | parseInt }}',
	'{{ range (secret "kv/a").Data.data.pin }}{{ end }}',
	'{{ (nomadVar "shop").key.Value | parseFloat }}',
])("leaves the secret out of the error of %s", async (template) => {
	const { text } = await render(template);
	expect(text).toContain("[redacted]");
	expect(text).not.toMatch(/Tr0ub|x1/i);
});

it("identifies a write by its path and arguments, which appear only as a hash", async () => {
	const { ids } = await render(
		'{{ secret "p" "a=Tr0ub4dor" "b=2" }}{{ secret "/p" " b = 2" "a=Tr0ub4dor" }}{{ secret "p" "" }}',
	);
	expect(ids).toEqual(Array(2).fill(expect.stringMatching(/^vault\.write\(p -> [\da-f]{16}\)$/)));
});

it("does not write before the data in its arguments has arrived", async () => {
	const { ids } = await render(
		'{{ secret "p" (print "a=" (key "k")) }}{{ pkiCert "p" (print "common_name=" (key "k")) }}',
	);
	expect(ids).toEqual(["kv.block(k)"]);
});

it("works in Handlebars", async () => {
	const template =
		'{{#secret "kv/a"}}{{Data.data.password}}:{{Data.data.id}}{{/secret}} {{#nomadVar "shop"}}{{toUpper user}}{{/nomadVar}}';
	expect((await render(template, "handlebars")).text).toBe("Tr0ub4dor:123456789012345678 U");
});
