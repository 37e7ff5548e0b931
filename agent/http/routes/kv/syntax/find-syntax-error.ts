import { parse as parseToml, TomlError } from "smol-toml";
import type { Steps } from "../../../../../lib/async/steps.ts";
import { DiscoError } from "../../../../../lib/errors.ts";
import { ConfigError, readHcl } from "../../../../../lib/hcl/index.ts";
import { findJsonSyntaxError } from "../../../../../lib/json/index.ts";
import { readYamlDocuments, YamlError } from "../../../../../lib/yaml/index.ts";

export const syntaxes = ["json", "yaml", "hcl", "toml"] as const;
export type Syntax = (typeof syntaxes)[number];

export interface SyntaxProblem {
	/** Lines and columns start at 1. `column` counts characters. */
	readonly line: number;
	readonly column: number;
	readonly reason: string;
}

/**
 * Returns the first syntax error in a text, or undefined if the text is valid. This is a generator so that the HCL
 * parser, the only slow one, can yield to the event loop.
 */
export function* findSyntaxError(text: string, syntax: Syntax): Steps<SyntaxProblem | undefined> {
	switch (syntax) {
		case "json": {
			const problem = findJsonSyntaxError(text);
			return problem && { ...locateOffset(text, problem.offset), reason: problem.reason };
		}
		case "yaml":
			return tryParse(text, () => readYamlDocuments(text));
		case "hcl":
			try {
				yield* readHcl(text, hclFileName);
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
	if (error instanceof YamlError) return { ...locateOffset(text, error.offset), reason: error.reason };
	if (error instanceof TomlError) return tomlProblem(text, error);
	if (error instanceof ConfigError) return { line: error.at.line, column: error.at.column, reason: error.reason };
	if (!(error instanceof DiscoError)) throw error;
	return { line: 1, column: 1, reason: error.message };
}

/**
 * Converts an error from the TOML package. That package counts columns in UTF-16 units instead of characters, and
 * appends an excerpt of the text to its message, which is removed here.
 */
function tomlProblem(text: string, { line, column, message }: TomlError): SyntaxProblem {
	const before = (text.split("\n")[line - 1] ?? "").slice(0, column - 1);
	const [reason = ""] = message.replace(/^Invalid TOML document: /, "").split("\n");
	return { line, column: [...before].length + 1, reason };
}

function locateOffset(text: string, offset: number): Pick<SyntaxProblem, "line" | "column"> {
	const lines = text.slice(0, offset).split(/\r\n?|\n/);
	return { line: lines.length, column: [...(lines.at(-1) ?? "")].length + 1 };
}
