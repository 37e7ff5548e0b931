import { type Steps, withoutPause } from "../async/steps.ts";
import { readHcl } from "./hcl.ts";
import { readJsonConfig } from "./json.ts";
import type { ConfigObject } from "./node.ts";
import { withoutTrailingCommas } from "./trailing-commas.ts";

/**
 * Reads a configuration file of either syntax. A file that begins with a brace is JSON, because HCL 1 cannot begin with
 * one. `file` is the name to show in errors.
 *
 * Error: `CONFIG_SYNTAX`; its message starts with `FILE:LINE:COLUMN: `.
 */
export function parseConfig(text: string, file: string): ConfigObject {
	return withoutPause(readConfig(text, file));
}

/** Works like `parseConfig`, but can pause, so that a large file does not block the event loop. */
export function* readConfig(text: string, file: string): Steps<ConfigObject> {
	if (/^\ufeff?\s*\{/.test(text)) return yield* readJsonConfig(text, file);
	try {
		return yield* readHcl(text, file);
	} catch (error) {
		// A file named .json was meant to be JSON, so run the JSON parser to throw its more relevant error instead.
		if (file.toLowerCase().endsWith(".json")) yield* readJsonConfig(text, file);
		throw error;
	}
}

/** Works like `readConfig`, but accepts a comma after the last element of a list or object in JSON. */
export function* readLenientConfig(text: string, file: string): Steps<ConfigObject> {
	return yield* readConfig(yield* withoutTrailingCommas(text), file);
}
