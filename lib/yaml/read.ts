import { type Steps, withoutPause } from "../steps.ts";
import { failureOf } from "./error.ts";
import { parseDocuments } from "./parse.ts";
import type { ValueOptions, YamlValue } from "./values.ts";

export interface YamlOptions extends ValueOptions {
	/** Name of the file in errors. */
	readonly name?: string;
}

/** Returns the first document of a YAML text, null if it is empty. Errors: `YAML_INVALID`, with the line. */
export function readYaml(text: string, options: YamlOptions = {}): YamlValue {
	return withoutPause(readYamlInSteps(text, options));
}

/** Works like `readYaml`, in steps. */
export function* readYamlInSteps(text: string, options: YamlOptions = {}): Steps<YamlValue> {
	const [first = null] = yield* documentsOf(text, options, 1);
	return first;
}

/** Returns all documents of a YAML text. Errors are those of `readYaml`. */
export function readYamlDocuments(text: string, options: YamlOptions = {}): YamlValue[] {
	return withoutPause(readYamlDocumentsInSteps(text, options));
}

/** Works like `readYamlDocuments`, in steps. */
export function readYamlDocumentsInSteps(text: string, options: YamlOptions = {}): Steps<YamlValue[]> {
	return documentsOf(text, options, Number.POSITIVE_INFINITY);
}

/** Matches the characters that are allowed. One match is one step. */
const allowed = /[\t\n\r -~\u0085\u00a0-\ud7ff\ue000-\ufffd\u{10000}-\u{10ffff}]{1,32768}/uy;

function* documentsOf(text: string, options: YamlOptions, countMax: number): Steps<YamlValue[]> {
	const fail = failureOf(text, options.name);
	for (let at = 0; at < text.length; ) {
		allowed.lastIndex = at;
		if (!allowed.test(text)) fail(at, "control characters are not allowed");
		at = allowed.lastIndex;
		if (at < text.length) yield;
	}
	return yield* parseDocuments(text, options, fail, countMax);
}
