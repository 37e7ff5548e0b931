import { char, isBlank, isLineEnd, isSeparator } from "./characters.ts";
import type { Fail } from "./error.ts";

/**
 * A fake `lineStart` for a line whose indentation contains a tab. It makes every column on that line huge, so that its
 * tokens never align with the items of a list or the keys of a map.
 */
const noColumn = -(2 ** 29);

/**
 * Matches a run of empty lines and comment lines. It is several times faster than a loop for long runs, but slower for
 * short ones, so it is used only after `linesBeforePattern` lines.
 */
const skippedLinesPattern = /(?:[ \t]*(?:#[^\n\r]*)?(?:\r\n?|\n)){1,4096}/y;
const linesBeforePattern = 8;

/** A position in a YAML text. It skips blanks, comments and line breaks, and recognizes document markers. */
export class Cursor {
	/** The text, followed by `char.end` as a sentinel, which cannot occur in the text itself. */
	readonly text: string;
	readonly fail: Fail;
	// The current position in `text`.
	at = 0;
	/** Position of the first character of the current line. */
	lineStart = 0;
	/**
	 * Whether a block list or map can start here, because the line contains only spaces and the indicators `-`, `?` and
	 * `:` so far.
	 */
	mayStartBlock = true;
	/** Whether the cursor is inside brackets, where indentation is not significant. */
	isInFlow = false;

	constructor(text: string, fail: Fail) {
		this.text = `${text}\0`;
		this.fail = fail;
		if (text.charCodeAt(0) === char.byteOrderMark) this.at = this.lineStart = 1;
	}

	/** The current character, as a UTF-16 code unit. */
	get code(): number {
		return this.text.charCodeAt(this.at);
	}

	get column(): number {
		return this.at - this.lineStart;
	}

	/**
	 * Returns whether the cursor is at this character, followed by a separator. Only then do `-`, `?` and `:` act as
	 * indicators rather than as text.
	 */
	isAtIndicator(code: number): boolean {
		return this.code === code && isSeparator(this.text.charCodeAt(this.at + 1));
	}

	/** Whether a document ends here: at the end of the text, at `---` or at `...`. */
	get isDocumentEnd(): boolean {
		return (
			this.code === char.end ||
			(this.at === this.lineStart && (this.isAtDocumentMarker(char.minus) || this.isAtDocumentMarker(char.point)))
		);
	}

	/** Returns whether the cursor is at three of these characters followed by a separator, as in `---` and `...`. */
	isAtDocumentMarker(code: number): boolean {
		const { text, at } = this;
		return (
			text.charCodeAt(at) === code &&
			text.charCodeAt(at + 1) === code &&
			text.charCodeAt(at + 2) === code &&
			isSeparator(text.charCodeAt(at + 3))
		);
	}

	/** Skips blanks, comments and line breaks. */
	skip(): void {
		const { text } = this;
		for (let lines = 0; ; lines++) {
			let code = text.charCodeAt(this.at);
			while (code === char.space) code = text.charCodeAt(++this.at);
			if (code === char.tab) code = this.#skipTabs();
			if (code === char.hash) {
				while (!isLineEnd(code) && code !== char.end) code = text.charCodeAt(++this.at);
			}
			if (!isLineEnd(code)) return;

			this.skipLineEnd();
			if (lines >= linesBeforePattern) this.#skipManyLines();
			// Concatenated files can have byte-order marks between them.
			if (this.code === char.byteOrderMark) this.lineStart = ++this.at;
			this.mayStartBlock = !this.isInFlow;
		}
	}

	/** Skips blanks on the current line. */
	skipBlanks(): void {
		while (isBlank(this.code)) this.at++;
	}

	skipLineEnd(): void {
		const { text, at } = this;
		const isPair = text.charCodeAt(at) === char.carriageReturn && text.charCodeAt(at + 1) === char.lineFeed;
		this.at = this.lineStart = at + (isPair ? 2 : 1);
	}

	/** Skips a line break and any blank lines after it. Returns the number of line breaks. */
	skipLineEnds(): number {
		const { text } = this;
		let count = 0;
		let lineStart = this.at;

		for (let at = lineStart; ; at++) {
			const code = text.charCodeAt(at);
			if (code === char.space || code === char.tab) continue;
			if (code !== char.lineFeed && code !== char.carriageReturn) break;
			if (code === char.carriageReturn && text.charCodeAt(at + 1) === char.lineFeed) at++;
			count++;
			lineStart = at + 1;
		}

		this.at = this.lineStart = lineStart;
		return count;
	}

	#skipManyLines(): void {
		skippedLinesPattern.lastIndex = this.at;
		if (skippedLinesPattern.test(this.text)) this.at = this.lineStart = skippedLinesPattern.lastIndex;
	}

	/** Skips tabs, which can separate tokens but cannot be used for indentation. Returns the next character. */
	#skipTabs(): number {
		const start = this.at;
		this.skipBlanks();
		const { code } = this;

		if (!this.mayStartBlock || isSeparator(code) || code === char.hash) return code;
		if (start === this.lineStart) this.fail(start, "found a tab where the line must be indented by spaces");

		// After `- ` or after spaces, a tab may precede a scalar, but not the keys or items of a block list or map.
		this.mayStartBlock = false;
		if (this.text.slice(this.lineStart, start).trim() === "") this.lineStart = noColumn;
		return code;
	}
}
