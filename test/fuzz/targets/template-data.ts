import { silentLogger } from "../../../lib/log/index.ts";
import type { TemplateConfig } from "../../../template/config/index.ts";
import { loadHandlebarsTemplate } from "../../../template/handlebars/load.ts";
import { loadGoTemplate } from "../../../template/render/go-template.ts";
import type { Renderer } from "../../../template/render/renderer.ts";
import { filled } from "../samples.ts";
import type { Target } from "../target.ts";

/** The maximum size of a key's value. */
const bytesMax = 512 * 1024;
const config = {
	destination: "",
	leftDelimiter: "{{",
	rightDelimiter: "}}",
	errorOnMissingKey: false,
	functionDenylist: [],
	partials: [],
} as unknown as TemplateConfig;
const world = { environment: {}, nowMs: () => 0, log: silentLogger, compat: false };

let templates: Promise<Renderer[]> | undefined;

function loadTemplates(): Promise<Renderer[]> {
	return Promise.all(
		["parseJSON", "parseYAML"].flatMap((parse) => [
			loadGoTemplate("t", `{{ if key "a" | ${parse} }}{{ end }}`, config, world),
			loadHandlebarsTemplate("t", `{{#if (${parse} (key "a"))}}{{/if}}`, config, world),
		]),
	);
}

/** Fuzzes the KV values that templates parse. The first byte selects JSON or YAML, and the template language. */
export const target: Target = {
	bytesMax,
	linear: { msPerKiB: 2 },
	*samples() {
		for (const kind of "0123") {
			yield `${kind}{"a": [1, 2.5, true, null, "\\u00e9"], "b": {"10": {}, "9": []}}`;
			yield filled(bytesMax, `${kind}[`, "1,", "1]");
			yield filled(bytesMax, `${kind}[`, "{},", "1]");
			yield filled(bytesMax, `${kind}{`, (number) => `"k${(number * 7919) % 65_521}": 1,`, '"": 1}');
		}
		for (const kind of "23") yield `${kind}a: &x {1: yes, 2.5: ~}\nc: {<<: *x, d: 0x1f}\ne: |\n  text\n`;
	},
	async run(input, nextPass) {
		templates ??= loadTemplates();
		const template = (await templates)[(input[0] ?? 0) % 4] as Renderer;
		const value = input.toString("utf8", 1);
		nextPass();
		const { result } = await template.recorder.render(
			() => ({ value }),
			() => template.render(null, { isSliceOver: () => false, startNextSlice: async () => undefined }),
		);
		if ("failed" in result && !/error calling parse(?:JSON|YAML): /.test(result.failed.message)) throw result.failed;
	},
};
