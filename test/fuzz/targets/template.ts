import { engineFunctions } from "../../../template/gotmpl/engine-functions.ts";
import { newBudget, parseInSteps } from "../../../template/gotmpl/index.ts";
import { filesIn, recorded } from "../samples.ts";
import { inPasses, refused, type Target, withCode } from "../target.ts";

const isExpected = withCode("TEMPLATE_PARSE", "TEMPLATE_EXECUTE");

/** A width in a format can ask for megabytes. Rendering does not pause, and its time grows with its output. */
const asksForLongOutput = (text: string) => text.includes("printf") && /\d{5}/.test(text);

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
		nextPass(asksForLongOutput(text) ? "withLongOutput" : undefined);
		const printed = String(template);
		// The printed form cannot be parsed if a text ends with a brace: `{ {{- 1}}` becomes `{{{1}}`.
		if (printed.includes("{{{")) return;
		nextPass();
		const again = inPasses(parseInSteps({ name: "t", text: printed, functions: engineFunctions }), nextPass);
		nextPass();
		if (String(again) !== printed) throw new Error(`${printed} becomes ${String(again)}`);
	},
};
