import { invalid } from "./errors.ts";

/**
 * How a text refers to a variable: `bare` is `$NAME`, `braced` is `${NAME}`, and `conditional` has an operator, as in
 * `${NAME:-default}`.
 */
export type Reference = "bare" | "braced" | "conditional";

/** Returns the value of a variable; undefined if it is not set. */
export type Lookup = (name: string, reference?: Reference) => string | undefined;

/** Maximum nesting of defaults; deeper nesting is an error. */
const nestingMax = 20;
/**
 * The maximum length of a value after expansion, which is Linux's limit for one environment variable. Without a limit,
 * variables that each repeat the previous one would grow exponentially.
 */
const expandedLengthMax = 128 * 1024;

/**
 * Expands the variables in a string from a Compose file: `$NAME`, `${NAME}`, `${NAME:-default}`, `${NAME:+instead}`,
 * `${NAME:?reason}`, and `$$` for a dollar sign. Without the colon, an empty value counts as set. The text after an
 * operator can also contain variables. Unset variables expand to the empty string. Error: `SOURCE_INVALID`, which
 * contains the expression.
 */
export function interpolate(text: string, lookup: Lookup, depth = 0): string {
	if (depth > nestingMax) throw invalid(`"${text}" nests variables deeper than ${nestingMax} levels`);

	let result = "";
	let position = 0;
	for (;;) {
		if (result.length > expandedLengthMax)
			throw invalid(`a value exceeds ${expandedLengthMax} characters after its variables are expanded`);

		const dollar = text.indexOf("$", position);
		if (dollar < 0) return result + text.slice(position);
		result += text.slice(position, dollar);

		const next = text[dollar + 1];
		if (next === "$") {
			result += "$";
			position = dollar + 2;
		} else if (next === "{") {
			const end = findClosingBrace(text, dollar + 1);
			if (end < 0) throw invalid(`"${text.slice(dollar)}" has no closing brace`);
			result += expandBraces(text.slice(dollar + 2, end), lookup, depth);
			position = end + 1;
		} else {
			const name = /^[a-z_]\w*/i.exec(text.slice(dollar + 1))?.[0];
			// A dollar sign that is not followed by a name is kept as it is.
			result += name === undefined ? "$" : (lookup(name, "bare") ?? "");
			position = dollar + 1 + (name?.length ?? 0);
		}
	}
}

/** Returns the value for the text between the braces of `${...}`. */
function expandBraces(inner: string, lookup: Lookup, depth: number): string {
	const match = /^([a-z_]\w*)(?:(:?)([-+?])(.*))?$/is.exec(inner);
	if (match?.[1] === undefined) {
		throw invalid(`"\${${inner}}" is not a variable; use $$ for a literal dollar sign`);
	}

	const [, name, colon, operator, word = ""] = match;
	const value = lookup(name, operator === undefined ? "braced" : "conditional");
	const isSet = value !== undefined && (colon !== ":" || value !== "");
	if (operator === undefined) return value ?? "";

	// `-` and `?` use the text after the operator only if the variable is not set. `+` uses it only if it is set.
	if (isSet && operator !== "+") return value;
	if (!isSet && operator === "+") return "";

	const text = interpolate(word, lookup, depth + 1);
	if (operator !== "?") return text;
	const state = value === undefined ? "not set" : "empty";
	throw invalid(`the required variable ${name} is ${state}${text && `: ${text}`}`);
}

function findClosingBrace(text: string, open: number): number {
	let depth = 0;
	for (let index = open; index < text.length; index++) {
		if (text[index] === "{") depth++;
		else if (text[index] === "}" && --depth === 0) return index;
	}
	return -1;
}
