import { DiscoError } from "../../../lib/errors.ts";
import { controlEscapes } from "../../../lib/text/escapes.ts";

/** The syntax tree of a filter expression. `and` binds tighter than `or`. Keywords must be lowercase. */
export type Expression =
	| { readonly kind: "and" | "or"; readonly left: Expression; readonly right: Expression }
	| { readonly kind: "not"; readonly operand: Expression }
	| Match;

/** One comparison, such as `Service.Port == 80`. */
export interface Match {
	readonly kind: "match";
	readonly operator: MatchOperator;
	readonly negated: boolean;
	/** The parts of the selector: `ServiceMeta.env` and `ServiceMeta["env"]` are the same. */
	readonly selector: readonly string[];
	/** Absent for `empty`. */
	readonly value?: string;
}

/**
 * The operators, each of which can be negated:
 *
 * - `equal`: `SELECTOR == VALUE`
 * - `in`: `VALUE in SELECTOR`, or `SELECTOR contains VALUE`
 * - `empty`: `SELECTOR is empty`
 * - `matches`: `SELECTOR matches REGEX`
 */
export type MatchOperator = "equal" | "in" | "empty" | "matches";

/** Maximum length of an expression in characters, and maximum depth of nested parentheses and `not`. */
const lengthMax = 16_384;
const depthMax = 100;

/**
 * Parses an expression. Fails with `FILTER_INVALID`, reporting the position (line:column) and what was expected there.
 */
export function parseFilter(text: string): Expression {
	if (text.length > lengthMax) throw new DiscoError("FILTER_INVALID", `filter is longer than ${lengthMax} characters`);

	const parser: Parser = { text, at: 0, depth: 0 };
	const expression = readOr(parser);
	skipSpace(parser);
	if (parser.at < text.length) throw expectedError(parser, '"and", "or" or the end of the expression');
	return expression;
}

interface Parser {
	readonly text: string;
	at: number;
	depth: number;
}

function readOr(parser: Parser): Expression {
	let left = readAnd(parser);
	while (consumeKeyword(parser, "or")) left = { kind: "or", left, right: readAnd(parser) };
	return left;
}

function readAnd(parser: Parser): Expression {
	let left = readNot(parser);
	while (consumeKeyword(parser, "and")) left = { kind: "and", left, right: readNot(parser) };
	return left;
}

function readNot(parser: Parser): Expression {
	if (++parser.depth > depthMax) throw new DiscoError("FILTER_INVALID", `filter nests deeper than ${depthMax} levels`);

	try {
		if (consumeKeyword(parser, "not")) return { kind: "not", operand: readNot(parser) };
		if (!consumeText(parser, "(")) return readMatch(parser);
		const inner = readOr(parser);
		if (!consumeText(parser, ")")) throw expectedError(parser, '")"');
		return inner;
	} finally {
		parser.depth--;
	}
}

/** Reads `SELECTOR operator VALUE`, `VALUE in SELECTOR` or `SELECTOR is empty`. */
function readMatch(parser: Parser): Match {
	// Try `VALUE [not] in SELECTOR` first. If no `in` follows, backtrack and read the same text as a selector.
	const start = parser.at;
	const value = readValue(parser);
	const negated = consumeKeyword(parser, "not");
	if (consumeKeyword(parser, "in"))
		return { kind: "match", operator: "in", negated, selector: readSelector(parser), value };

	parser.at = start;
	return readOperation(parser, readSelector(parser));
}

/** Reads the operator that follows a selector, and its value if it has one. */
function readOperation(parser: Parser, selector: readonly string[]): Match {
	const match = (operator: MatchOperator, { negated }: { readonly negated: boolean }): Match => {
		return { kind: "match", operator, negated, selector, value: readValue(parser) };
	};

	if (consumeText(parser, "==")) return match("equal", { negated: false });
	if (consumeText(parser, "!=")) return match("equal", { negated: true });
	if (consumeKeyword(parser, "is")) {
		const negated = consumeKeyword(parser, "not");
		if (!consumeText(parser, "empty", /(?![a-zA-Z0-9_/.])/y)) throw expectedError(parser, '"empty" or "not empty"');
		return { kind: "match", operator: "empty", negated, selector };
	}

	const negated = consumeKeyword(parser, "not");
	if (consumeKeyword(parser, "contains")) return match("in", { negated });
	if (consumeKeyword(parser, "matches")) return match("matches", { negated });
	throw expectedError(parser, '"!=", "==", "contains", "in", "is", "matches" or "not"');
}

function readSelector(parser: Parser): readonly string[] {
	skipSpace(parser);
	const first = consumePattern(parser, /[a-zA-Z][a-zA-Z0-9_/]*/y);
	if (first === undefined) throw expectedError(parser, "a field name");

	const selector = [first];
	for (;;) {
		const next = readSelectorPart(parser);
		if (next === undefined) return selector;
		selector.push(next);
	}
}

/** Reads `.name` or `["name"]` (also with backticks) and returns the name. Returns undefined if neither comes next. */
function readSelectorPart(parser: Parser): string | undefined {
	if (parser.text[parser.at] !== "[") return consumePattern(parser, /\.[a-zA-Z0-9][a-zA-Z0-9_/]*/y)?.slice(1);

	const bracketed = consumePattern(parser, /\[\s*(?:"[^"]*"|`[^`]*`)\s*\]/y);
	const quoted = bracketed?.slice(1, -1).trim();
	return quoted?.slice(1, -1);
}

/** Reads a value: a bare word, a number, or a string in double quotes or backticks. */
function readValue(parser: Parser): string {
	skipSpace(parser);
	const quote = parser.text[parser.at];
	if (quote === '"' || quote === "`") return readQuoted(parser, quote);

	const bare = consumePattern(
		parser,
		/[a-zA-Z][a-zA-Z0-9_/]*(?:\.[a-zA-Z0-9][a-zA-Z0-9_/]*)*|-?\d+(?:\.\d+)?(?=[\s)]|$)/y,
	);
	if (bare === undefined) throw expectedError(parser, "a value (a word, a number or a quoted string)");
	return bare;
}

function readQuoted(parser: Parser, quote: string): string {
	// As observed in Consul, a double quote ends the string even after a backslash, which leaves an invalid escape. A
	// string that contains double quotes must be written in backticks.
	const start = parser.at;
	const end = parser.text.indexOf(quote, start + 1);
	if (end < 0)
		throw new DiscoError("FILTER_INVALID", `${formatPosition(parser)}: unterminated string, expected ${quote}`);

	const inner = parser.text.slice(start + 1, end);
	parser.at = end + 1;
	if (quote === "`") return inner;

	const text = decodeEscapes(inner);
	if (text !== undefined) return text;
	parser.at = start;
	throw new DiscoError("FILTER_INVALID", `${formatPosition(parser)}: rule "string": invalid syntax`);
}

/** Matches a Go escape sequence: a control character, `\xNN`, `\uNNNN` or octal. A backslash on its own is invalid. */
const escapePattern = /\\(?:([abfnrtv\\])|x([0-9a-fA-F]{2})|u([0-9a-fA-F]{4})|([0-7]{3}))|\\/g;
const escapedCharacters: Readonly<Record<string, string>> = {
	...controlEscapes,
	"\\": "\\",
};

/** Decodes Go's escape sequences. Returns undefined if one of them is invalid, or if the text contains a line break. */
function decodeEscapes(text: string): string | undefined {
	if (/[\n\r]/.test(text)) return undefined;
	if (!text.includes("\\")) return text;

	let isValid = true;
	const plain = text.replaceAll(
		escapePattern,
		(_match, control?: string, hex?: string, unicode?: string, octal?: string) => {
			if (control !== undefined) return escapedCharacters[control] ?? "";
			const digits = hex ?? unicode;
			if (digits !== undefined) return String.fromCharCode(Number.parseInt(digits, 16));
			if (octal !== undefined) return String.fromCharCode(Number.parseInt(octal, 8));
			isValid = false;
			return "";
		},
	);

	return isValid ? plain : undefined;
}

/** Consumes a keyword. Whitespace must follow it, even before a parenthesis (as observed in Consul). */
function consumeKeyword(parser: Parser, word: string): boolean {
	return consumeText(parser, word, /[ \t\r\n]/y);
}

/**
 * Consumes whitespace and `expected`, and returns true. Consumes nothing and returns false if other text comes next, or
 * if `lookahead` does not match directly after it.
 */
function consumeText(parser: Parser, expected: string, lookahead?: RegExp): boolean {
	const start = positionAfterSpace(parser);
	if (!parser.text.startsWith(expected, start)) return false;
	const end = start + expected.length;
	if (lookahead !== undefined && !matchesAt(parser.text, end, lookahead)) return false;
	parser.at = end;
	return true;
}

/** Consumes and returns the text that a sticky pattern matches at the current position. */
function consumePattern(parser: Parser, pattern: RegExp): string | undefined {
	const { text, at } = parser;
	if (!matchesAt(text, at, pattern)) return undefined;
	parser.at = pattern.lastIndex;
	return text.slice(at, parser.at);
}

function matchesAt(text: string, at: number, pattern: RegExp): boolean {
	pattern.lastIndex = at;
	return pattern.test(text);
}

function skipSpace(parser: Parser): void {
	parser.at = positionAfterSpace(parser);
}

function positionAfterSpace({ text, at }: Parser): number {
	let end = at;
	while (end < text.length && isSpace(text.charCodeAt(end))) end++;
	return end;
}

function isSpace(code: number): boolean {
	return code === 0x20 || code === 0x09 || code === 0x0d || code === 0x0a;
}

function expectedError(parser: Parser, what: string): DiscoError {
	skipSpace(parser);
	return new DiscoError("FILTER_INVALID", `${formatPosition(parser)}: no match found, expected: ${what}`);
}

/** Returns `line:column (offset)`. Lines and columns count from 1. */
function formatPosition(parser: Parser): string {
	const before = parser.text.slice(0, parser.at).split("\n");
	return `${before.length}:${(before.at(-1) ?? "").length + 1} (${parser.at})`;
}
