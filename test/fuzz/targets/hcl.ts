import { parsePolicy } from "../../../agent/acl/parse-policy.ts";
import { parseConfig } from "../../../lib/hcl/index.ts";
import { filesIn } from "../samples.ts";
import { refused, type Target } from "../target.ts";

/** Configuration files and policies, in HCL and JSON. Every line of an error must begin with a position. */
export const target: Target = {
	bytesMax: 64 * 1024,
	samples: () => [
		...filesIn("examples", /\.hcl$/),
		...filesIn("scripts/package/files", /\.hcl$/),
		'key_prefix "a/" { policy = "list" }\nservice "web" { policy = "write" intentions = "read" }\noperator = "read"',
		'{"key": {"a": {"policy": "read"}}, "node_prefix": {"": {"policy": "deny"}},}',
		// biome-ignore lint/suspicious/noTemplateCurlyInString: HCL's own syntax
		'a = <<-EOH\n  x\n  EOH\nb = [1, 0x1f, -1.5e3, "${f("x")}", true,] /* c */ # d',
	],
	run(input, nextPass) {
		const text = input.toString();
		refused(() => parseConfig(text, "f"), isPlaced);
		nextPass();
		refused(() => parsePolicy(text, "f"), isPlaced);
	},
};

function isPlaced({ message }: Error): boolean {
	return message.split("\n").every((line) => /^f:\d+:\d+: ./.test(line) || line === "and more");
}
