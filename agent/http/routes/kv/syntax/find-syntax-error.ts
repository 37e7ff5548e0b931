import { parse as parseToml, TomlError } from "smol-toml";
import type { Steps } from "../../../../../lib/async/steps.ts";
import { DiscoError } from "../../../../../lib/errors.ts";
import { ConfigError, readHcl } from "../../../../../lib/hcl/index.ts";
import { findJsonSyntaxError } from "../../../../../lib/json/index.ts";
import { readYamlInSteps, YamlError } from "../../../../../lib/yaml/index.ts";

export const syntaxes = ["json", "yaml", "hcl", "toml"] as const;
export type Syntax = (typeof syntaxes)[number];

export interface SyntaxProblem {
	/** Lines and columns start at 1. `column` counts characters. */
	readonly line: number;
	readonly column: number;
	readonly reason: string;
}

type Position = Pick<SyntaxProblem, "line" | "column">;

/**
 * Returns the first syntax error in a text, or undefined if the text is valid. This is a generator so that the slow
 * parsers, those of HCL and YAML, can yield to the event loop.
 */
export function* findSyntaxError(text: string, syntax: Syntax): Steps<SyntaxProblem | undefined> {
	switch (syntax) {
		case "json": {
			const problem = findJsonSyntaxError(text);
			return problem && { ...locateOffset(text, problem.offset), reason: problem.reason };
		}
		case "yaml":
		case "hcl":
			try {
				yield* syntax === "yaml" ? readYamlInSteps(text) : readHcl(text, hclFileName);
				return undefined;
			} catch (error) {
				return toSyntaxProblem(text, error);
			}
		case "toml":
			return tryParse(text, () => parseToml(text, { maxDepth: 100, integersAsBigInt: "asNeeded" }));
	}
}

/** The file name that is passed to the HCL parser. */
const hclFileName = "text";

function tryParse(text: string, parse: () => unknown): SyntaxProblem | undefined {
	try {
		parse();
		return undefined;
	} catch (error) {
		return toSyntaxProblem(text, error);
	}
}

function toSyntaxProblem(text: string, error: unknown): SyntaxProblem {
	if (error instanceof YamlError) return { ...inCharacters(text, error), reason: error.reason };
	if (error instanceof TomlError) return tomlProblem(text, error);
	if (error instanceof ConfigError) return { line: error.at.line, column: error.at.column, reason: error.reason };
	if (!(error instanceof DiscoError)) throw error;
	return { line: 1, column: 1, reason: error.message };
}

/** Converts an error from the TOML package, which appends an excerpt of the text to its message. */
function tomlProblem(text: string, error: TomlError): SyntaxProblem {
	const [reason = ""] = error.message.replace(/^Invalid TOML document: /, "").split("\n");
	return { ...inCharacters(text, error), reason };
}

/** Converts a column from UTF-16 units, which the packages count, to characters. */
function inCharacters(text: string, { line, column }: Position): Position {
	const before = (text.split("\n")[line - 1] ?? "").slice(0, column - 1);
	return { line, column: [...before].length + 1 };
}

function locateOffset(text: string, offset: number): Position {
	const lines = text.slice(0, offset).split(/\r\n?|\n/);
	return { line: lines.length, column: [...(lines.at(-1) ?? "")].length + 1 };
}
