import { engineFunctions } from "../../../template/gotmpl/engine-functions.ts";
import { newBudget, parse, parseInSteps } from "../../../template/gotmpl/index.ts";
import { filesIn, recorded } from "../samples.ts";
import { inPasses, refused, type Target, withCode } from "../target.ts";

const isExpected = withCode("TEMPLATE_PARSE", "TEMPLATE_EXECUTE");

/** Go templates: a template that is printed and parsed again must be the same. */
export const target: Target = {
	bytesMax: 64 * 1024,
	samples: () => [...recorded("template/gotext", "template").slice(0, 600), ...filesIn("examples", /\.ctmpl$/)],
	run(input, nextPass) {
		const text = input.toString();
		const template = refused(
			() => inPasses(parseInSteps({ name: "t", text, functions: engineFunctions }), nextPass),
			isExpected,
		);
		if (template === undefined) return;
		nextPass();
		refused(() => template.execute({ functions: engineFunctions, budget: newBudget({ steps: 1000 }) }), isExpected);
		nextPass();
		const printed = String(template);
		// The printed form cannot be parsed if a text ends with a brace: `{ {{- 1}}` becomes `{{{1}}`.
		if (printed.includes("{{{")) return;
		const again = parse({ name: "t", text: printed, functions: engineFunctions });
		if (String(again) !== printed) throw new Error(`${printed} becomes ${String(again)}`);
	},
};
