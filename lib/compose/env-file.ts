import type { DiscoError } from "../errors.ts";
import { controlEscapes } from "../text/escapes.ts";
import { invalid } from "./errors.ts";
import { interpolate, type Lookup } from "./variables.ts";

/** A variable as it is written in a file. */
export interface Assignment {
	readonly name: string;
	readonly line: number;
	/**
	 * The value with quotes and escapes removed, but before variables are expanded. Undefined if the line has only a
	 * name.
	 */
	readonly text: string | undefined;
	/** Whether the value is in single quotes, which turn off variable expansion. */
	readonly isLiteral: boolean;
	/**
	 * Whether anything other than a comment follows the closing quote on the same line. Compose reads that text as the
	 * next variable.
	 */
	readonly hasTrailingText: boolean;
}

/** A parsed value. `end` is the position in the file at which parsing continues. */
interface Value extends Omit<Assignment, "name" | "line"> {
	readonly end: number;
}

/**
 * Parses an environment file (`.env`, `env_file`) the way Compose does.
 *
 * A name without a value gets its value from `lookup`. Single-quoted values are kept unchanged. In other values,
 * variables are expanded from `lookup` first and then from earlier lines. The results are added to `variables`, which
 * may already hold variables from other files. Error: `SOURCE_INVALID`.
 */
export function parseEnvFile(text: string, lookup: Lookup, variables: Map<string, string>): void {
	const lookupWithEarlierLines: Lookup = (name) => lookup(name) ?? variables.get(name);

	for (const { name, text: rawValue, isLiteral } of readAssignments(text)) {
		let value: string | undefined;
		if (rawValue === undefined) value = lookup(name);
		else value = isLiteral ? rawValue : interpolate(rawValue, lookupWithEarlierLines);

		if (value !== undefined) variables.set(name, value);
	}
}

/**
 * Yields the variables of a file. A line is `NAME=value` or `NAME: value`, optionally preceded by `export`, or just
 * `NAME`. Quoted values can span several lines. After an unquoted value, ` #` starts a comment.
 *
 * Error: `SOURCE_INVALID`, with the line number but not the line's text, which could be part of a secret.
 */
export function* readAssignments(text: string): Iterable<Assignment> {
	// Matches a comment, or a line up to its value. The groups are the name and the separator (`=`, `:` or nothing).
	const lineStartPattern = /[ \t\v\f\r]*(?:#[^\n]*|(?:export[ \t]+)?([^\n=:]*)([=:]?)[ \t]*)/y;
	let line = 1;
	const fail = (problem: string) => invalid(`line ${line}: ${problem}`);

	for (let position = 0; position < text.length; ) {
		lineStartPattern.lastIndex = position;
		const match = lineStartPattern.exec(text);
		if (match === null) break;

		const name = match[1]?.trim() ?? "";
		const hasValue = Boolean(match[2]);
		if (name === "" && hasValue) throw fail("the name before = is missing");
		if (!/^[\p{L}\p{N}_.[\]-]*$/u.test(name))
			throw fail("invalid variable name; use NAME=value, and put quotes around multi-line values");

		const { end, ...value } = hasValue
			? readValue(text, lineStartPattern.lastIndex, fail)
			: {
					text: undefined,
					isLiteral: false,
					hasTrailingText: false,
					end: endOfLine(text, lineStartPattern.lastIndex) + 1,
				};
		if (name !== "") yield { name, line, ...value };

		line += text.slice(position, end).split("\n").length - 1;
		position = end;
	}
}

function readValue(text: string, start: number, fail: (problem: string) => DiscoError): Value {
	const quote = text[start];
	if (quote !== '"' && quote !== "'") {
		const end = endOfLine(text, start);
		const plain = text.slice(start, end).replace(/ #.*$/s, "").trimEnd();
		return { text: plain, isLiteral: false, hasTrailingText: false, end: end + 1 };
	}

	// Find the closing quote, skipping escaped characters.
	let end = start + 1;
	while (end < text.length && text[end] !== quote) end += text[end] === "\\" ? 2 : 1;
	if (end >= text.length) throw fail(`unterminated quoted value; add the closing ${quote}`);

	const inner = text.slice(start + 1, end);
	const isLiteral = quote === "'";
	const trailingTextPattern = /[ \t\v\f\r]*[^\s#]/y;
	trailingTextPattern.lastIndex = end + 1;
	return {
		text: isLiteral ? inner.replaceAll("\\'", "'") : decodeEscapes(inner),
		isLiteral,
		hasTrailingText: trailingTextPattern.test(text),
		end: end + 1,
	};
}

const escapes: Readonly<Record<string, string>> = {
	...controlEscapes,
	"\\": "\\",
	'"': '"',
	// A literal dollar sign, escaped the way `interpolate` expects.
	$: "$$",
};

/** Decodes the escapes in a double-quoted value. `\0` starts an octal code, and unknown escapes are left unchanged. */
function decodeEscapes(text: string): string {
	return text.replace(/\\(0[0-7]{0,3}|.)/gs, (sequence, code: string) =>
		code.startsWith("0") ? String.fromCharCode(Number.parseInt(code, 8)) : (escapes[code] ?? sequence),
	);
}

function endOfLine(text: string, position: number): number {
	const end = text.indexOf("\n", position);
	return end < 0 ? text.length : end;
}
