import { parsePlainScalar } from "./scalar.ts";

/** The position at which a string is written. */
export interface ScalarPosition {
	/** The indentation of its continuation lines. */
	readonly indent: number;
	/** Column of its first character. */
	readonly column: number;
	/** Keys are never split across lines. */
	readonly isKey: boolean;
}

/** A long line is broken at the first single space after this column. */
const widthMax = 80;

/** Formats a string as a scalar that every YAML reader reads back unchanged. A block scalar ends with a line break. */
export function formatScalar(text: string, position: ScalarPosition): string {
	if (needsEscapes(text)) return foldLines(doubleQuoted(text), position, "double");
	if (text.includes("\n")) return formatLiteralBlock(text, position.indent);
	if (looksLikeNonString(text)) return foldLines(doubleQuoted(text), position, "double");
	if (canBePlain(text)) return foldLines(text, position, "plain");
	return foldLines(`'${text.replaceAll("'", "''")}'`, position, "single");
}

/**
 * Returns whether the text contains unprintable characters, line breaks that only YAML 1.1 recognizes, or spaces that a
 * block scalar would lose.
 */
function needsEscapes(text: string): boolean {
	return (
		/[^\n -~\u00a0-\u2027\u202a-\ud7ff\ue000-\ufefe\uff00-\ufffd]/.test(text) ||
		(/ \n| $/.test(text) && text.includes("\n"))
	);
}

/**
 * Matches strings that have a special meaning in YAML 1.1: the merge and value keys (`<<`, `=`), dates, times and some
 * forms of numbers. Go's yaml reads them as strings, but other libraries, such as Python's, do not.
 */
const nonStringPatterns = [
	/^(?:<<|=)$/,
	/^\d{4}-\d{1,2}-\d{1,2}(?:$|[Tt]|[ \t]+\d)/,
	/^[-+]?\d[\d_]*(?::[0-5]?\d)+(?:\.[\d_]*)?$/,
	/^[-+]?0[box][\da-fA-F_]*$/,
	/^[-+]?(?:\d[\d_]*\.[\d_]*|\.[\d_]+)(?:[eE][-+]?\d+)?$/,
];

/** Returns whether the text would be read as a number, boolean, null or time if it had no quotes. */
function looksLikeNonString(text: string): boolean {
	return parsePlainScalar(text, "v2") !== text || nonStringPatterns.some((pattern) => pattern.test(text));
}

/** Returns whether YAML's syntax allows the text to be written without quotes. */
function canBePlain(text: string): boolean {
	if (/^ | $|^---|^\.\.\./.test(text)) return false;
	if (/^[#,[\]{}&*!|>'"%@`]|^[-?:](?: |$)/.test(text)) return false;
	return !/:(?: |$)| #/.test(text);
}

/** Formats a multi-line text as a literal block scalar, which begins with `|`. */
function formatLiteralBlock(text: string, indent: number): string {
	// Readers infer the indentation from the first line, so it must be stated if the text begins with whitespace.
	const indentIndicator = /^[ \n]/.test(text) ? "2" : "";

	// The chomping indicator says which final line breaks belong to the text: none (`-`), all (`+`) or one (default).
	const endsWithEmptyLine = /(?:^|\n)\n$/.test(text);
	const keepIndicator = endsWithEmptyLine ? "+" : "";
	const chompingIndicator = text.endsWith("\n") ? keepIndicator : "-";

	const lines = text.replace(/\n$/, "").split("\n");
	return `|${indentIndicator}${chompingIndicator}\n${lines.map((line) => (line === "" ? "" : " ".repeat(indent) + line)).join("\n")}\n`;
}

const escapes: Readonly<Record<string, string>> = {
	"\0": "0",
	"\x07": "a",
	"\b": "b",
	"\t": "t",
	"\n": "n",
	"\v": "v",
	"\f": "f",
	"\r": "r",
	"\x1b": "e",
	'"': '"',
	"\\": "\\",
	"\x85": "N",
	"\u2028": "L",
	"\u2029": "P",
};

function doubleQuoted(text: string): string {
	const escaped = text.replace(/["\\]|[^ -~\u00a0-\u2027\u202a-\ud7ff\ue000-\ufefe\uff00-\ufffd]/gu, (character) => {
		const known = escapes[character];
		if (known !== undefined) return `\\${known}`;
		const code = (character.codePointAt(0) ?? 0).toString(16).toUpperCase();
		if (code.length <= 2) return `\\x${code.padStart(2, "0")}`;
		return code.length <= 4 ? `\\u${code.padStart(4, "0")}` : `\\U${code.padStart(8, "0")}`;
	});
	return `"${escaped}"`;
}

/** Splits a long scalar into lines at single spaces. */
function foldLines(
	formatted: string,
	{ indent, column: start, isKey }: ScalarPosition,
	style: "plain" | "single" | "double",
): string {
	if (isKey || start + formatted.length <= widthMax) return formatted;

	const runes = [...formatted];
	// The quotes are not part of the text, and the text's first and last characters are never used as break points.
	const [first, last] = style === "plain" ? [0, runes.length - 1] : [1, runes.length - 2];

	let lines = "";
	let column = start;
	for (const [index, rune] of runes.entries()) {
		const isInterior = index > first && index < last;
		const isBreak = rune === " " && column > widthMax && isInterior && runes[index - 1] !== " ";

		// Readers drop spaces at the start of a line, so a second space survives a break only if it is escaped, which
		// requires double quotes.
		const isDoubleSpace = runes[index + 1] === " ";
		if (isBreak && (style === "double" || !isDoubleSpace)) {
			lines += `\n${" ".repeat(indent)}${isDoubleSpace ? "\\" : ""}`;
			column = indent + (isDoubleSpace ? 1 : 0);
		} else {
			lines += rune;
			column++;
		}
	}

	return lines;
}
