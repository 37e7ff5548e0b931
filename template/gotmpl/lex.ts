import { describeRune, quote } from "./format/quote.ts";
import { type Keyword, keywords, type Token, type TokenType } from "./token.ts";

/** Options for splitting a template into tokens. */
export type LexOptions = {
	/** The left and right delimiters, usually `{{` and `}}`. */
	readonly left: string;
	readonly right: string;
	/** Keywords to treat as ordinary names: `break` and `continue`, if functions with these names exist. */
	readonly notKeywords: ReadonlySet<string>;
};

const decimalDigits = "0123456789_";
const hexDigits = "0123456789abcdefABCDEF_";
/** Matches the letters, digits and underscores at `lastIndex`. */
const alphanumerics = /[\w\p{L}\p{Nd}]*/uy;

/** A trim marker is the `- ` in `{{- ` or the ` -` in ` -}}`. It removes the whitespace next to the action. */
const trimMarkerLength = 2;

/**
 * Returns a function that splits the next part of a template into tokens: one action and the text before it. The last
 * token of the last part is `eof` or `error`, and after that, the function returns undefined.
 */
export function createLexer(text: string, { left, right, notKeywords }: LexOptions): () => Token[] | undefined {
	const scan: Scan = { text, left, right, notKeywords, tokens: [], at: 0, parens: 0 };
	let step: Step = lexText;

	return () => {
		if (step === "done") return undefined;
		scan.tokens = [];
		do step = step(scan);
		while (step !== "done" && (step !== lexText || scan.tokens.length === 0));
		return scan.tokens;
	};
}

/** The state of the lexer. */
type Scan = LexOptions & {
	readonly text: string;
	tokens: Token[];
	/** The current offset in the text. */
	at: number;
	/** Number of open parentheses in the current action. */
	parens: number;
};

/** The next state of the lexer. It is a state machine, because the meaning of the input changes at each delimiter. */
type Step = ((scan: Scan) => Step) | "done";

function emit(scan: Scan, type: TokenType, start: number, value = scan.text.slice(start, scan.at)): void {
	scan.tokens.push({ type, value, at: start });
}

function fail(scan: Scan, start: number, reason: string): Step {
	emit(scan, "error", start, reason);
	return "done";
}

function lexText(scan: Scan): Step {
	const start = scan.at;
	const next = scan.text.indexOf(scan.left, start);
	if (next === -1) {
		scan.at = scan.text.length;
		if (scan.at > start) emit(scan, "text", start);
		emit(scan, "eof", scan.at);
		return "done";
	}

	scan.at = next;
	if (isLeftTrim(scan, next + scan.left.length)) {
		while (scan.at > start && isSpace(scan.text[scan.at - 1])) scan.at--;
	}

	if (scan.at > start) emit(scan, "text", start);
	scan.at = next;
	return lexLeftDelimiter;
}

function lexLeftDelimiter(scan: Scan): Step {
	const start = scan.at;
	const inside = start + scan.left.length;
	const afterMarker = inside + (isLeftTrim(scan, inside) ? trimMarkerLength : 0);
	if (scan.text.startsWith("/*", afterMarker)) {
		scan.at = afterMarker;
		return lexComment;
	}

	scan.at = inside;
	emit(scan, "leftDelimiter", start);
	scan.at = afterMarker;
	scan.parens = 0;
	return lexAction;
}

function lexComment(scan: Scan): Step {
	const start = scan.at;
	const end = scan.text.indexOf("*/", start + 2);
	if (end === -1) return fail(scan, start, "unclosed comment");

	scan.at = end + 2;
	if (!isRightDelimiter(scan)) return fail(scan, start, "comment ends before closing delimiter");
	closeAction(scan);
	return lexText;
}

/**
 * Skips the right delimiter, its trim marker and the whitespace that the marker removes; returns the delimiter's
 * offset.
 */
function closeAction(scan: Scan): number {
	const trims = isRightTrim(scan, scan.at);
	const start = scan.at + (trims ? trimMarkerLength : 0);
	scan.at = start + scan.right.length;
	if (trims) while (isSpace(scan.text[scan.at])) scan.at++;
	return start;
}

function lexAction(scan: Scan): Step {
	const start = scan.at;
	if (isRightDelimiter(scan)) {
		if (scan.parens > 0) return fail(scan, start, "unclosed left paren");
		const delimiterAt = closeAction(scan);
		emit(scan, "rightDelimiter", delimiterAt, scan.right);
		return lexText;
	}

	const character = characterAt(scan.text, start);
	if (character === "") return fail(scan, start, "unclosed action");
	if (isSpace(character)) return lexSpace;
	if (!isDigit(character) && skipAlphanumeric(scan)) return lexWord(scan, start);

	scan.at += character.length;
	switch (character) {
		case "=":
			emit(scan, "assign", start);
			return lexAction;
		case ":":
			if (scan.text[scan.at] !== "=") return fail(scan, start, "expected :=");
			scan.at++;
			emit(scan, "declare", start);
			return lexAction;
		case "|":
			emit(scan, "pipe", start);
			return lexAction;
		case '"':
		case "'":
		case "`":
			scan.at = start;
			return lexQuoted;
		case "$":
			return lexPath(scan, start, "variable");
		case ".":
			if (isDigit(scan.text[scan.at]) || scan.at === scan.text.length) return lexNumber(scan, start);
			return lexPath(scan, start, "field");
		case "(":
			emit(scan, "leftParen", start);
			scan.parens++;
			return lexAction;
		case ")":
			scan.parens--;
			if (scan.parens < 0) return fail(scan, start, "unexpected right paren");
			emit(scan, "rightParen", start);
			return lexAction;
		default:
			break;
	}

	if (character === "+" || character === "-" || isDigit(character)) return lexNumber(scan, start);
	if (character > " " && character < "\x7f") {
		emit(scan, "char", start);
		return lexAction;
	}
	return fail(scan, start, `unrecognized character in action: ${describeRune(character)}`);
}

/** Reads whitespace, but not the space that belongs to a trim marker. */
function lexSpace(scan: Scan): Step {
	const start = scan.at;
	while (isSpace(scan.text[scan.at])) scan.at++;

	const last = scan.at - 1;
	if (isRightTrim(scan, last) && scan.text.startsWith(scan.right, last + trimMarkerLength)) scan.at = last;
	if (scan.at > start) emit(scan, "space", start);
	return lexAction;
}

/** Emits a keyword, a boolean or the name of a function, which has already been consumed. */
function lexWord(scan: Scan, start: number): Step {
	const word = scan.text.slice(start, scan.at);

	if (!isTerminator(scan)) return badCharacter(scan, start);
	if (keywords.has(word) && !scan.notKeywords.has(word)) emit(scan, word as Keyword, start, word);
	else emit(scan, word === "true" || word === "false" ? "bool" : "identifier", start, word);
	return lexAction;
}

/**
 * Reads `.name` or `$name`, whose first character has already been consumed. A bare `.` is the dot, and a bare `$` is
 * the variable `$`.
 */
function lexPath(scan: Scan, start: number, type: "field" | "variable"): Step {
	if (isTerminator(scan)) {
		emit(scan, type === "field" ? "dot" : "variable", start);
		return lexAction;
	}

	skipAlphanumeric(scan);
	if (!isTerminator(scan)) return badCharacter(scan, start);
	emit(scan, type, start);
	return lexAction;
}

function badCharacter(scan: Scan, start: number): Step {
	return fail(scan, start, `bad character ${describeRune(characterAt(scan.text, scan.at))}`);
}

const unterminated: Readonly<Record<string, string>> = {
	'"': "unterminated quoted string",
	"'": "unterminated character constant",
	"`": "unterminated raw quoted string",
};

function lexQuoted(scan: Scan): Step {
	const start = scan.at;
	const quoteMark = scan.text[start] ?? "";
	const isRaw = quoteMark === "`";

	for (scan.at++; ; scan.at++) {
		let character = scan.text[scan.at];
		if (character === quoteMark) break;
		if (character === "\\" && !isRaw) character = scan.text[++scan.at];
		if (character === undefined || (character === "\n" && !isRaw))
			return fail(scan, start, unterminated[quoteMark] ?? "");
	}

	scan.at++;
	// A character literal such as 'a' is a number.
	emit(scan, quoteMark === "'" ? "number" : "string", start);
	return lexAction;
}

/**
 * Finds the end of a number; the parser computes its value. A complex number such as `1+2i` has no spaces and ends in
 * `i`.
 */
function lexNumber(scan: Scan, start: number): Step {
	scan.at = start;
	let valid = scanNumber(scan);
	// A sign directly after the number starts the imaginary part.
	if (valid && /^[+-]$/.test(scan.text[scan.at] ?? "")) valid = scanNumber(scan) && scan.text[scan.at - 1] === "i";

	if (!valid) return fail(scan, start, `bad number syntax: ${quote(scan.text.slice(start, scan.at))}`);
	emit(scan, "number", start);
	return lexAction;
}

/** Consumes the characters of a number. If a letter or digit follows, consumes that too and returns false. */
function scanNumber(scan: Scan): boolean {
	accept(scan, "+-");
	let digits = decimalDigits;
	if (accept(scan, "0")) {
		if (accept(scan, "xX")) digits = hexDigits;
		else if (accept(scan, "oO")) digits = "01234567_";
		else if (accept(scan, "bB")) digits = "01_";
	}

	acceptRun(scan, digits);
	if (accept(scan, ".")) acceptRun(scan, digits);

	// Only decimal and hexadecimal numbers can have an exponent.
	let exponent = "";
	if (digits === decimalDigits) exponent = "eE";
	if (digits === hexDigits) exponent = "pP";
	if (accept(scan, exponent)) {
		accept(scan, "+-");
		acceptRun(scan, decimalDigits);
	}

	accept(scan, "i");
	const end = scan.at;
	if (!skipAlphanumeric(scan)) return true;
	scan.at = end + characterAt(scan.text, end).length;
	return false;
}

/** Consumes the next character if it is one of `characters`, and returns whether it did. */
function accept(scan: Scan, characters: string): boolean {
	const character = scan.text[scan.at];
	if (character === undefined || !characters.includes(character)) return false;
	scan.at++;
	return true;
}

function acceptRun(scan: Scan, characters: string): void {
	while (accept(scan, characters));
}

/** Consumes letters, digits and underscores, and returns whether there were any. */
function skipAlphanumeric(scan: Scan): boolean {
	const start = scan.at;
	alphanumerics.lastIndex = start;
	alphanumerics.test(scan.text);
	scan.at = alphanumerics.lastIndex;
	return scan.at > start;
}

/** Returns whether a name can end here. */
function isTerminator(scan: Scan): boolean {
	const character = scan.text[scan.at];
	return (
		character === undefined ||
		isSpace(character) ||
		".,|:()".includes(character) ||
		scan.text.startsWith(scan.right, scan.at)
	);
}

function isRightDelimiter(scan: Scan): boolean {
	if (isRightTrim(scan, scan.at) && scan.text.startsWith(scan.right, scan.at + trimMarkerLength)) return true;
	return scan.text.startsWith(scan.right, scan.at);
}

/** Returns whether `- ` follows a left delimiter. */
function isLeftTrim(scan: Scan, at: number): boolean {
	return scan.text[at] === "-" && isSpace(scan.text[at + 1]);
}

/** Returns whether ` -` precedes a right delimiter. */
function isRightTrim(scan: Scan, at: number): boolean {
	return isSpace(scan.text[at]) && scan.text[at + 1] === "-";
}

function isSpace(character: string | undefined): boolean {
	return character === " " || character === "\n" || character === "\t" || character === "\r";
}

function isDigit(character: string | undefined): boolean {
	return character !== undefined && character >= "0" && character <= "9";
}

/** Returns the character at an offset, including both halves of a surrogate pair; `""` at the end of the text. */
function characterAt(text: string, at: number): string {
	const code = text.codePointAt(at);
	return code === undefined ? "" : String.fromCodePoint(code);
}
