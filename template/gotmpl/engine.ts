/** Runs one conformance case; see test/conformance/template/README.md for the formats. */
import { toWellFormed } from "./bytes.ts";
import { parseCaseData } from "./engine-data.ts";
import { engineFunctions } from "./engine-functions.ts";
import { type MissingKey, parse, TemplateError } from "./index.ts";

/** A conformance case without its name and expected result. */
export type EngineRequest = {
	readonly template: string;
	readonly data?: unknown;
	readonly options?: {
		readonly missingkey?: MissingKey;
		readonly left?: string;
		readonly right?: string;
		readonly name?: string;
	};
};

/**
 * Returns `{ output }`, or `{ error }` with the fields that the test compares: `kind`, `line` and `message`, and for
 * execution errors also `template`, `col` and `at`.
 */
export function runCase(request: EngineRequest): unknown {
	const { template, data, options = {} } = request;

	try {
		const parsed = parse({
			name: options.name ?? "t",
			text: template,
			functions: engineFunctions,
			leftDelimiter: options.left ?? "",
			rightDelimiter: options.right ?? "",
		});

		const output = parsed.execute({
			data: parseCaseData(data),
			functions: engineFunctions,
			missingKey: options.missingkey ?? "default",
		});
		return { output: toWellFormed(output) };
	} catch (thrown) {
		if (!(thrown instanceof TemplateError)) throw thrown;

		const { kind, line, reason } = thrown;
		if (kind === "parse") return { error: { kind, line, message: reason } };
		const { executing, column, at } = thrown;
		return { error: { kind, line, message: reason, template: executing, col: column, at } };
	}
}
