import { type GoValue, goFunc } from "../gotmpl/index.ts";
import type { FunctionContext, FunctionFamily } from "./context.ts";

/**
 * The first word of the line that `tryTemplate` returns for a failed partial. It is not a valid directive for any
 * balancer, so the line cannot be mistaken for configuration.
 */
export const failedPartialWord = "failed-partial";

const signature = "func(string, ...any) (string, error)";

/**
 * Returns `executeTemplate` and `tryTemplate`, which both execute a named template. They differ only in a running
 * balancer: if the template fails, `tryTemplate` returns the line `failed-partial REASON` instead of throwing.
 */
export function nestedTemplateFunctions(context: FunctionContext): FunctionFamily {
	const execute = (caller: string, name: string, data: readonly GoValue[]) => {
		if (data.length > 1) {
			throw new Error(`${caller}: wrong number of arguments, expected 1 or 2, but got ${data.length + 1}`);
		}
		return context.execute(name, data[0]);
	};

	return {
		executeTemplate: goFunc(signature, (name: string, ...data: GoValue[]) => execute("executeTemplate", name, data)),
		tryTemplate: goFunc(signature, (name: string, ...data: GoValue[]) => {
			const run = () => execute("tryTemplate", name, data);
			const result = context.isolated?.(run) ?? { text: run() };
			return "text" in result ? result.text : `${failedPartialWord} ${result.reason.replaceAll(/\s+/g, " ")}`;
		}),
	};
}
