import { readYaml, readYamlDocuments } from "../../../lib/yaml/index.ts";
import { filesIn, filled } from "../samples.ts";
import { catchExpected, type Target, withCode } from "../target.ts";

const bytesMax = 64 * 1024;

/** Fuzzes users' YAML files. Every error must include a line number. */
export const target: Target = {
	bytesMax,
	linear: { msPerKiB: 20 },
	samples: () => [
		...filesIn("examples", /\.ya?ml$/),
		...filesIn("test/docker/compose-files", /\.yaml$/),
		"a: &x {b: 1}\nc: {<<: *x, d: !!int '3'}\ne: |\n  text\nf: >-\n  folded\n---\n- 0x1f\n- .inf\n- \"\\u00e9\"\n",
		"? - a\n: b\n? c\n- 'd'\n- e\n  f\n- - g\n  - h: [i, j: k]\n    l: |2-\n       m\n\n",
		filled(bytesMax, "\u00e9", "\nt"),
		...["a: b", "a: 'b", "a: |\n b", "a: [b"].map((before) => filled(bytesMax, before, "\r", "c")),
		...["#\n", " ", "::", "1_", "...\n", "---\n"].map((part) => filled(bytesMax, "", part)),
		filled(bytesMax, "[", "1,", "]"),
		filled(bytesMax, "", (number) => `k${number}: 1\n`),
		filled(bytesMax, '"', "\\x41", '"'),
		filled(bytesMax, "!!binary ", "YWJj"),
	],
	run(input, nextPass) {
		const text = input.toString();
		const isExpected = (error: Error) => withCode("YAML_INVALID")(error) && /^f, line \d+: ./.test(error.message);

		catchExpected(() => readYaml(text, { name: "f", rules: "v2" }), isExpected);
		nextPass();
		catchExpected(() => readYamlDocuments(text, { name: "f", scalars: "source" }), isExpected);
	},
};
