import { char, isBlank, isLineEnd } from "./characters.ts";
import type { Cursor } from "./cursor.ts";
import { TextParts } from "./text-parts.ts";

/** The indicators that follow `|` or `>`. */
interface Header {
	/** Whether single line breaks are folded into spaces. */
	readonly isFolded: boolean;
	/** Which trailing line breaks are kept: all (`+`), none (`-`), or one (the default). YAML calls this chomping. */
	readonly keeps: "all" | "none" | "one";
	/**
	 * The indentation of the lines relative to the enclosing list or map, or undefined if it is taken from the first
	 * line.
	 */
	readonly indent: number | undefined;
}

/**
 * Reads a block scalar (`|` or `>`), whose lines are indented more than `indent`. Leaves the cursor at the start of the
 * following line.
 */
export function readBlock(cursor: Cursor, indent: number): string {
	const { isFolded, keeps, indent: explicitIndent } = readHeader(cursor);
	let contentIndent = explicitIndent === undefined ? undefined : Math.max(indent, 0) + explicitIndent;
	const parts = new TextParts();
	let pendingLineBreak = "";
	let wasPreviousIndented = false;

	for (;;) {
		const emptyLines = skipEmptyLines(cursor, contentIndent);
		contentIndent ??= Math.max(emptyLines.widest, indent + 1);
		// A line with less indentation ends the scalar.
		if (cursor.column !== contentIndent || cursor.isDocumentEnd) {
			if (cursor.code !== char.end) cursor.at = cursor.lineStart;
			cursor.mayStartBlock = true;
			const end = keeps === "none" ? "" : pendingLineBreak;
			return parts.endWith(keeps === "all" ? end + "\n".repeat(emptyLines.count) : end);
		}

		const isIndented = isBlank(cursor.code);
		// In a folded scalar, the break between two lines becomes a space, or is dropped if empty lines follow it. Breaks
		// next to a line with extra indentation are never folded.
		const keepsLineBreak = !isFolded || wasPreviousIndented || isIndented || pendingLineBreak === "";
		if (keepsLineBreak) parts.add(pendingLineBreak);
		else if (emptyLines.count === 0) parts.add(" ");
		if (emptyLines.count > 0) parts.add("\n".repeat(emptyLines.count));
		wasPreviousIndented = isIndented;

		const from = cursor.at;
		skipToLineEnd(cursor);
		parts.add(cursor.text.slice(from, cursor.at));
		pendingLineBreak = isLineEnd(cursor.code) ? "\n" : "";
		if (pendingLineBreak !== "") cursor.skipLineEnd();
	}
}

function readHeader(cursor: Cursor): Header {
	const start = cursor.at;
	const [header = ""] = /^[|>](?:[+-][1-9]?|[1-9][+-]?)?/.exec(cursor.text.slice(start, start + 3)) ?? [];
	cursor.at += header.length;

	cursor.skipBlanks();
	if (cursor.code === char.hash) skipToLineEnd(cursor);
	if (isLineEnd(cursor.code)) cursor.skipLineEnd();
	else if (cursor.code !== char.end)
		cursor.fail(cursor.at, `expected the end of the line after ${header}; the text must begin on the next line`);

	const keeps = /[+-]/.exec(header)?.[0];
	const indent = /\d/.exec(header)?.[0];
	return {
		isFolded: header.startsWith(">"),
		keeps: keeps === "+" ? "all" : keeps === "-" ? "none" : "one",
		indent: indent === undefined ? undefined : Number(indent),
	};
}

/**
 * Skips lines that contain only spaces, and then the indentation of the next line: `indent` spaces, or all of them if
 * `indent` is undefined. Returns the number of skipped lines, and the widest indentation among them and the next line.
 */
function skipEmptyLines(
	cursor: Cursor,
	indent: number | undefined,
): { readonly count: number; readonly widest: number } {
	let count = 0;
	let widest = 0;

	for (;;) {
		while (cursor.code === char.space && (indent === undefined || cursor.column < indent)) cursor.at++;
		const { code, column } = cursor;
		widest = Math.max(widest, column);
		// A tab cannot be indentation, so it is skipped only if nothing but blanks follow on its line.
		if (code === char.tab && (indent === undefined || column < indent)) {
			if (!isEmptyLine(cursor)) return { count, widest };
			cursor.skipBlanks();
		}

		if (!isLineEnd(cursor.code)) return { count, widest };
		cursor.skipLineEnd();
		count++;
	}
}

function isEmptyLine({ text, at }: Cursor): boolean {
	let end = at;
	while (isBlank(text.charCodeAt(end))) end++;
	return isLineEnd(text.charCodeAt(end)) || text.charCodeAt(end) === char.end;
}

function skipToLineEnd(cursor: Cursor): void {
	const { text } = cursor;
	let { at } = cursor;
	for (let code = text.charCodeAt(at); !isLineEnd(code) && code !== char.end; code = text.charCodeAt(at)) at++;
	cursor.at = at;
}
