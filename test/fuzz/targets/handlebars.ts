import { silentLogger } from "../../../lib/log/index.ts";
import type { TemplateConfig } from "../../../template/config/index.ts";
import { loadHandlebarsTemplate } from "../../../template/handlebars/load.ts";
import type { Target } from "../target.ts";

const config = {
	engine: "handlebars",
	destination: "",
	leftDelimiter: "{{",
	rightDelimiter: "}}",
	errorOnMissingKey: false,
	functionDenylist: ["executeTemplate", "plugin", "file"],
	partials: [],
} as unknown as TemplateConfig;
const world = { environment: { HOME: "/root" }, nowMs: () => 0, log: silentLogger, compat: false };
const data: Readonly<Record<string, unknown>> = {
	"kv.block(a)": '{"b": {"10": "x"}, "list": [1, 2]}',
	"catalog.services": [
		{ Name: "api", Tags: ["v1", "v2"] },
		{ Name: "web", Tags: [] },
	],
};
const pacer = { isSliceOver: () => false, startNextSlice: async () => undefined };

/** Fuzzes Handlebars templates, and renders them. */
export const target: Target = {
	bytesMax: 8 * 1024,
	linear: { msPerKiB: 50 },
	samples: () => [
		"{{#each (services)}}{{@index}}{{Name}}{{#unless @last}},{{/unless}}{{else}}none{{/each}}",
		'{{#with (parseJSON (key "a")) as |v|}}{{v.b.[10]}}{{#each v.list}}{{this}} {{../b}}{{/each}}{{/with}}',
		"{{#if (eq 1 2)}}a{{else if true}}b{{~else}}c{{/if~}} {{! x }}{{!-- y --}}{{{{raw}}}} {{a}} {{{{/raw}}}}",
		'{{#*inline "p"}}{{x}}{{/inline}}{{> p x="1"}}{{{toJSON (services)}}}{{lookup (services) 0}}{{env "HOME"}}\\{{a}}',
	],
	async run(input, nextPass) {
		const text = input.toString();
		const template = await loadHandlebarsTemplate("t.hbs", text, config, world).catch((error: Error) => {
			if ((error as { readonly code?: string }).code === "TEMPLATE_PARSE") return undefined;
			throw error;
		});

		if (template === undefined) return;
		nextPass();
		const { result } = await template.recorder.render(
			({ id }) => (Object.hasOwn(data, id) ? { value: data[id] } : undefined),
			async () => template.render(null, pacer),
		);

		// A short template can ask for many iterations.
		nextPass(text.includes("each") ? "withLongOutput" : undefined);
		if (!("failed" in result)) return;
		if ((result.failed as { readonly code?: string }).code !== "TEMPLATE_EXECUTE") throw result.failed;
	},
};
