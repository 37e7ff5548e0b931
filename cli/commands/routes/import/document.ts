import { parse as parseToml, TomlError } from "smol-toml";
import { findJsonSyntaxError } from "../../../../lib/json/index.ts";
import { decodeText } from "../../../../lib/text/index.ts";
import { plainYaml, readYamlDocuments } from "../../../../lib/yaml/index.ts";
import { ruleFunctions } from "../../../../registrator/importers/index.ts";
import { sprigDictFunctions } from "../../../../template/functions/sprig/dicts.ts";
import { sprigListFunctions } from "../../../../template/functions/sprig/lists.ts";
import { sprigMathFunctions } from "../../../../template/functions/sprig/math.ts";
import { stringFunctions } from "../../../../template/functions/sprig/strings.ts";
import { goFunc, parse } from "../../../../template/gotmpl/index.ts";
import type { CommandIo } from "../../../command.ts";
import { invalidImport } from "./tree.ts";

export interface InputFile {
	readonly name: string;
	readonly bytes: Uint8Array;
	/** True if the user specified only the file's directory, which may also contain files of other programs. */
	readonly isInDir?: boolean;
}

/** The environment variables that a templated file can read with `env`. */
export interface Variables {
	readonly values: CommandIo["env"];
	/** True if the values include Traefik's own environment, so that a missing variable was empty for Traefik too. */
	readonly isComplete: boolean;
}

/**
 * Matches the keys that identify a static configuration or a Compose file. Such files are not rendered as templates,
 * because Traefik does that only for dynamic files.
 */
const nonTemplatePattern =
	/^(?:["']?(?:entrypoints|providers|services)["']?\s*:|[ \t]*\[(?:entrypoints|providers)\b)/im;

/** Returns whether a file begins like the output of `docker inspect`. */
export function isDockerInspectOutput({ name, bytes }: InputFile): boolean {
	return /^\s*\[\s*[{\]]/.test(decodeText(bytes, name));
}

/** Parses YAML, JSON or TOML. Errors name the file and the line. */
export function parseDocument(file: InputFile, variables: Variables): unknown {
	const { name } = file;
	const source = decodeText(file.bytes, name);
	const isTemplate = source.includes("{{") && !nonTemplatePattern.test(source) && !isDockerInspectOutput(file);
	const text = isTemplate ? renderTemplate(source, name, variables) : source;

	const looksLikeJson = /^\s*\[?\s*\{\s*"/.test(text);
	if (looksLikeJson && findJsonSyntaxError(text) === undefined) return JSON.parse(text);

	rejectNonBreakingSpaces(text, name);
	if (beginsLikeToml(text) || /\.toml$/i.test(name)) return fromToml(text, name);

	const documents = readYamlDocuments(text, { name, scalars: "source" }).filter((each) => each !== null);
	if (documents.length > 1 && !file.isInDir)
		throw invalidImport(
			`${name} contains several documents, but Traefik only reads the first; put each one in a separate file`,
		);
	return plainYaml(documents[0] ?? null);
}

/** Text that was copied from a web page can contain non-breaking spaces, which look like indentation but are not. */
function rejectNonBreakingSpaces(text: string, name: string): void {
	// A non-breaking space is harmless after the start of a comment or a quoted string.
	const nbspLineIndex = text.split("\n").findIndex((line) => /^[^#"']*\u00a0/.test(line));
	if (nbspLineIndex >= 0)
		throw invalidImport(
			`${name}, line ${nbspLineIndex + 1}: found a non-breaking space; replace it with a regular space`,
		);
}

/** Returns whether the first line that is not empty or a comment is a `[table]` header or `key = value`. */
function beginsLikeToml(text: string): boolean {
	const firstLine = /^[ \t]*[^#\s].*/m.exec(text)?.[0] ?? "";
	return /^\s*(?:\[+\s*["\w]|[\w."-]+\s*=)/.test(firstLine);
}

function fromToml(text: string, name: string): unknown {
	try {
		return parseToml(text, { maxDepth: 100, integersAsBigInt: "asNeeded" });
	} catch (error) {
		if (!(error instanceof TomlError)) throw error;
		// Use only the first line of the message. The rest quotes the file, which may contain secrets.
		throw invalidImport(`${name}, line ${error.line}: ${error.message.split("\n")[0]}`);
	}
}

/**
 * Renders a file as a Go template, as Traefik does. Fails if the template reads a variable whose value in Traefik is
 * unknown.
 */
function renderTemplate(source: string, name: string, { values, isComplete }: Variables): string {
	const missing = new Set<string>();
	const env = goFunc("func(string) string", (variable: string) => {
		if (values[variable] === undefined && !isComplete) missing.add(variable);
		return values[variable] ?? "";
	});

	// Traefik replaces Sprig's `split` with Go's, and adds `normalize`.
	const split = goFunc("func(string, string) []string", (text: string, separator: string) => text.split(separator));
	const { normalize } = ruleFunctions;
	const sprig = { ...stringFunctions, ...sprigListFunctions, ...sprigDictFunctions, ...sprigMathFunctions };
	const functions = new Map(Object.entries({ ...sprig, env, split, normalize }));

	const text = parse({ name, text: source, functions }).execute({ functions, data: false });
	if (missing.size === 0) return text;
	throw invalidImport(
		`${name} is a template that reads ${[...missing].join(", ")}; set each variable to the value that Traefik used, even if that value is empty. Alternatively, add the output of "docker inspect" for Traefik's container`,
	);
}
