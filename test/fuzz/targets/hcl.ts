import { compileInSteps, parsePolicyInSteps } from "../../../agent/security/policy/index.ts";
import { readConfig } from "../../../lib/hcl/index.ts";
import { filesIn, filled } from "../samples.ts";
import { catchExpected, inPasses, type Target } from "../target.ts";

const bytesMax = 512 * 1024;

/** Fuzzes configuration files and policies in HCL and JSON. Every line of an error must begin with a position. */
export const target: Target = {
	bytesMax,
	samples: () => [
		...filesIn("examples", /\.hcl$/),
		...filesIn("scripts/package/files", /\.hcl$/),
		'key_prefix "a/" { policy = "list" }\nservice "web" { policy = "write" intentions = "read" }\noperator = "read"',
		'{"key": {"a": {"policy": "read"}}, "node_prefix": {"": {"policy": "deny"}},}',
		// biome-ignore lint/suspicious/noTemplateCurlyInString: HCL's own syntax
		'a = <<-EOH\n  x\n  EOH\nb = [1, 0x1f, -1.5e3, "${f("x")}", true,] /* c */ # d',
		filled(bytesMax, "", (number) => `key_prefix "${number}" { policy = "read" }\n`),
		filled(bytesMax, '{"key": {', (number) => `"${number}": {"policy": "read"},`, "}}"),
		filled(bytesMax, "", "a=1 "),
	],
	run(input, nextPass) {
		const text = input.toString();
		catchExpected(() => inPasses(readConfig(text, "f"), nextPass), isPlaced);
		nextPass();
		const policy = catchExpected(() => inPasses(parsePolicyInSteps(text, "f"), nextPass), isPlaced);
		if (policy !== undefined) inPasses(compileInSteps([policy], "deny"), nextPass);
	},
};

function isPlaced({ message }: Error): boolean {
	return message.split("\n").every((line) => /^f:\d+:\d+: ./.test(line) || line === "and more");
}
