import { char, isBlank, isFlowIndicator, isLineEnd, isSeparator } from "./characters.ts";
import type { Cursor } from "./cursor.ts";
import { TextParts } from "./text-parts.ts";

/** Returns whether a plain (unquoted) scalar can start at the cursor. */
export function isAtPlainScalar({ text, at, isInFlow }: Cursor): boolean {
	const code = text.charCodeAt(at);
	const next = text.charCodeAt(at + 1);

	switch (code) {
		case char.minus:
			return !isSeparator(next);
		case char.question:
		case char.colon:
			return !isSeparator(next) && !(isInFlow && isFlowIndicator(next));
		case char.comma:
		case char.openList:
		case char.closeList:
		case char.openMap:
		case char.closeMap:
		case char.hash:
		case char.ampersand:
		case char.asterisk:
		case char.exclamation:
		case char.pipe:
		case char.greater:
		case char.singleQuote:
		case char.doubleQuote:
		case char.percent:
		case char.at:
		case char.grave:
			return false;
		default:
			return !isSeparator(code);
	}
}

/**
 * Reads a plain scalar. It continues on lines that are indented more than `indent`, or on any line inside brackets.
 * Lines are joined as YAML prescribes: a single line break becomes a space, and each empty line becomes a line break.
 */
export function readPlain(cursor: Cursor, indent: number): string {
	let parts: TextParts | undefined;
	for (;;) {
		const line = readLine(cursor);
		const lineBreaks = skipToContinuation(cursor, cursor.isInFlow ? -1 : indent);
		if (lineBreaks === 0) return parts?.endWith(line) ?? line;
		parts ??= new TextParts();
		parts.add(line + (lineBreaks === 1 ? " " : "\n".repeat(lineBreaks - 1)));
	}
}

/**
 * Reads the part of a plain scalar that is on the current line, without trailing blanks. The scalar ends at the end of
 * the line, at the colon after a key, at a comment or, inside brackets, at a comma or bracket.
 */
export function readLine(cursor: Cursor): string {
	const { text, at: start, isInFlow } = cursor;
	let end = start;

	for (let at = start; ; at++) {
		const code = text.charCodeAt(at);
		// The branches are grouped by character code, so that letters, the most common case, need only one comparison.
		if (code > char.colon) {
			if (isInFlow && isFlowIndicator(code)) break;
		} else if (code <= char.space) {
			if (isBlank(code)) continue;
			if (isSeparator(code)) break;
		} else if (code === char.colon) {
			if (canFollowKeyColon(text.charCodeAt(at + 1), isInFlow)) break;
		} else if (code === char.hash) {
			if (at > start && isBlank(text.charCodeAt(at - 1))) break;
		} else if (code === char.comma && isInFlow) break;
		end = at + 1;
	}

	cursor.at = end;
	return text.slice(start, end);
}

/**
 * Moves to the line on which the scalar continues, and returns the number of line breaks before it. If the scalar has
 * ended, returns 0 and does not move.
 */
function skipToContinuation(cursor: Cursor, indent: number): number {
	const { at, lineStart } = cursor;

	cursor.skipBlanks();
	let lineBreaks = 0;
	if (isLineEnd(cursor.code)) {
		lineBreaks = cursor.skipLineEnds();
		while (cursor.code === char.space) cursor.at++;
		const { column } = cursor;
		cursor.skipBlanks();
		// `column` counts only spaces. If the text starts later than that, a tab comes before it.
		const hasTooFewSpaces = column <= indent;
		const hasTabBeforeText = cursor.column > column && !isSeparator(cursor.code) && cursor.code !== char.hash;
		if (hasTooFewSpaces && hasTabBeforeText)
			cursor.fail(cursor.lineStart + column, "found a tab where the line must be indented by spaces");
	}

	const { code } = cursor;
	const isEnd =
		lineBreaks === 0 ||
		cursor.column <= indent ||
		code === char.hash ||
		cursor.isDocumentEnd ||
		(cursor.isInFlow && isFlowIndicator(code)) ||
		endsKey(cursor);
	if (!isEnd) return lineBreaks;

	cursor.at = at;
	cursor.lineStart = lineStart;
	return 0;
}

/** Returns whether the character at the cursor is the colon after a key. */
export function endsKey({ text, at, isInFlow }: Cursor): boolean {
	return text.charCodeAt(at) === char.colon && canFollowKeyColon(text.charCodeAt(at + 1), isInFlow);
}

/** Returns whether a colon that is followed by the character `next` ends a key, as in `a: b` but not in `a:b`. */
function canFollowKeyColon(next: number, isInFlow: boolean): boolean {
	return isSeparator(next) || (isInFlow && isFlowIndicator(next));
}
