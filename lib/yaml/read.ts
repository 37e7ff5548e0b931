import { createFail } from "./error.ts";
import { parseDocuments } from "./parse.ts";
import type { ValueOptions, YamlValue } from "./values.ts";

export interface YamlOptions extends ValueOptions {
	/** The file name to use in errors. */
	readonly name?: string;
}

/**
 * Returns the first document of a YAML text, or null if the text is empty. Throws `YAML_INVALID` with the line number.
 */
export function readYaml(text: string, options: YamlOptions = {}): YamlValue {
	const [first = null] = readDocuments(text, options, 1);
	return first;
}

/** Returns all documents of a YAML text. Throws the same errors as `readYaml`. */
export function readYamlDocuments(text: string, options: YamlOptions = {}): YamlValue[] {
	return readDocuments(text, options, Number.POSITIVE_INFINITY);
}

/**
 * Matches a run of the characters that YAML allows. A match is limited in length because V8's regular expression engine
 * uses stack space for each character, so a long text is checked in several steps.
 */
const allowedCharacters = /[\t\n\r -~\u0085\u00a0-\ud7ff\ue000-\ufffd\u{10000}-\u{10ffff}]{1,32768}/uy;

function readDocuments(text: string, options: YamlOptions, countMax: number): YamlValue[] {
	const fail = createFail(text, options.name);
	for (let at = 0; at < text.length; ) {
		allowedCharacters.lastIndex = at;
		if (!allowedCharacters.test(text)) fail(at, "control characters are not allowed");
		at = allowedCharacters.lastIndex;
	}
	return parseDocuments(text, options, fail, countMax);
}
