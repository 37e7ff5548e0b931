import { engineFunctions } from "../../../template/gotmpl/engine-functions.ts";
import { newBudget, parseInSteps, type Template } from "../../../template/gotmpl/index.ts";
import { filesIn, filled, recorded } from "../samples.ts";
import { inPasses, refused, type Target, withCode } from "../target.ts";

const isExpected = withCode("TEMPLATE_PARSE", "TEMPLATE_EXECUTE");

/** A width in a format can ask for megabytes. One call of a function does not pause, and its time grows with its output. */
const asksForLongOutput = (text: string) => text.includes("printf") && /\d{5}/.test(text);

const bytesMax = 64 * 1024;
/** Larger templates are executed only once. */
const comparedMax = 4096;

/** Returns the output or the error of an execution that pauses whenever it looks at the time. */
function outcomeOf(template: Template, lookEvery: number | undefined, nextPass: () => void): string {
	try {
		const execution = template.start({ functions: engineFunctions, budget: newBudget({ steps: 1000 }) });
		while (!execution.advance(() => true, lookEvery)) nextPass();
		return execution.output();
	} catch (error) {
		if (error instanceof Error && isExpected(error)) return error.message;
		throw error;
	} finally {
		nextPass();
	}
}

/** Go templates: a template that is printed and parsed again must be the same, and pauses must not change its result. */
export const target: Target = {
	bytesMax,
	samples: () => [
		...recorded("template/gotext", "template").slice(0, 600),
		...filesIn("examples", /\.ctmpl$/),
		...[" (1.5e3)", "|print", ' "\\xff"', " $ "].map((part) => filled(bytesMax, "{{print 1", () => part, "}}")),
		...["js", "html", "urlquery", 'printf "%q"'].map((call) =>
			filled(bytesMax, `{{${call} "`, () => "\x03\u00ff<", '"}}'),
		),
		filled(bytesMax / 2, "", () => "{{$a:=1}}") + filled(bytesMax / 2, "{{print", () => " $", "}}"),
	],
	run(input, nextPass) {
		const text = input.toString();
		const template = refused(
			() => inPasses(parseInSteps({ name: "t", text, functions: engineFunctions }), nextPass),
			isExpected,
		);
		if (template === undefined) return;
		nextPass();
		const ended = asksForLongOutput(text) ? "withLongOutput" : undefined;
		const outcome = outcomeOf(template, undefined, () => nextPass(ended));
		if (text.length <= comparedMax && ended === undefined && outcomeOf(template, 1, nextPass) !== outcome)
			throw new Error("the result depends on where the execution pauses");
		const printed = String(template);
		// The printed form cannot be parsed if a text ends with a brace: `{ {{- 1}}` becomes `{{{1}}`.
		if (printed.includes("{{{")) return;
		nextPass();
		const again = inPasses(parseInSteps({ name: "t", text: printed, functions: engineFunctions }), nextPass);
		nextPass();
		if (String(again) !== printed) throw new Error(`${printed} becomes ${String(again)}`);
	},
};
