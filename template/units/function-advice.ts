import { nearest } from "../../lib/text/nearest.ts";
import type { TemplateConfig } from "../config/index.ts";
import { functionNames, recordTypes } from "../functions/index.ts";
import { builtins } from "../gotmpl/index.ts";

/** The consul-template functions that we do not support, each with the reason. */
const notSupported: Readonly<Record<string, string>> = {
	...withReason("partitions and peers are not supported", ["partitions", "exportedServices", "importedServices"]),
};

function withReason(reason: string, names: readonly string[]): Readonly<Record<string, string>> {
	return Object.fromEntries(names.map((name) => [name, reason]));
}

const keywords = {
	go: ["if", "else", "end", "range", "with", "define", "template"],
	handlebars: ["if", "else", "unless", "each", "with", "lookup"],
};

const fieldNames = Object.values(recordTypes).flatMap(({ fields }) => [...fields.keys()]);

const normalizeName = (name: string) => name.replaceAll("_", "").toLowerCase();

/** Extends an error about an unknown function with the reason why it is unsupported, or with a suggested correction. */
export async function withFunctionAdvice(message: string, engine: TemplateConfig["engine"] = "go"): Promise<string> {
	const [, name] = /function "([^"]+)" not defined$/.exec(message) ?? [];
	if (name === undefined) return message;
	if (Object.hasOwn(notSupported, name)) return `${message}: ${notSupported[name]}`;

	// `key` waits for a missing key, so `sprig_default` would never get its turn.
	if (name === "default") return `${message}; for a key, write keyOrDefault KEY VALUE, and otherwise sprig_default`;

	if (engine === "handlebars" && fieldNames.includes(name))
		return `${message}; ${name} is a field, so it takes no arguments, and each printed value needs braces of its own`;

	const known = [...(await functionNames()), ...builtins.keys(), ...keywords[engine]];
	const fields = engine === "go" ? fieldNames : [];
	const suggestion =
		known.find((candidate) => normalizeName(candidate) === normalizeName(name) || candidate === `sprig_${name}`) ??
		fields.find((field) => normalizeName(field) === normalizeName(name))?.replace(/^/, ".") ??
		nearest(name, known);
	return suggestion === undefined ? message : `${message}; did you mean ${suggestion}?`;
}
