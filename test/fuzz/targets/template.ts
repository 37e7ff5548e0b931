import { engineFunctions } from "../../../template/gotmpl/engine-functions.ts";
import { newBudget, parse } from "../../../template/gotmpl/index.ts";
import { filesIn, filled, recorded } from "../samples.ts";
import { catchExpected, type Target, withCode } from "../target.ts";

const isExpected = withCode("TEMPLATE_PARSE", "TEMPLATE_EXECUTE");

/** A width in a format string can produce megabytes, and a call's duration grows with its output. */
const asksForLongOutput = (text: string) => text.includes("printf") && /\d{5}/.test(text);

const bytesMax = 64 * 1024;

/** Fuzzes Go templates. A template must be unchanged after it is printed and parsed again. */
export const target: Target = {
	bytesMax,
	linear: { msPerKiB: 10 },
	samples: () => [
		...recorded("template/gotext", "template").slice(0, 600),
		...filesIn("examples", /\.ctmpl$/),
		...[" (1.5e3)", "|print", ' "\\xff"', " $ "].map((part) => filled(bytesMax, "{{print 1", part, "}}")),
		...["js", "html", "urlquery", 'printf "%q"'].map((call) => filled(bytesMax, `{{${call} "`, "\x03\u00ff<", '"}}')),
		filled(bytesMax / 2, "", "{{$a:=1}}") + filled(bytesMax / 2, "{{print", " $", "}}"),
	],
	run(input, nextPass) {
		const text = input.toString();
		const template = catchExpected(() => parse({ name: "t", text, functions: engineFunctions }), isExpected);
		if (template === undefined) return;
		nextPass();
		catchExpected(
			() => template.execute({ functions: engineFunctions, budget: newBudget({ steps: 1000 }) }),
			isExpected,
		);
		nextPass(asksForLongOutput(text) ? "withLongOutput" : undefined);
		const printed = String(template);
		// The printed form cannot be parsed if a text ends with a brace: `{ {{- 1}}` becomes `{{{1}}`.
		if (printed.includes("{{{")) return;
		const again = parse({ name: "t", text: printed, functions: engineFunctions });
		if (String(again) !== printed) throw new Error(`${printed} becomes ${String(again)}`);
	},
};
