import { char, isBlank, isLineEnd, isSeparator } from "./characters.ts";
import type { Fail } from "./error.ts";

/** Start of a line whose words are in no column of a list or map, because they are to the right of all. */
const noColumn = -(2 ** 29);

/** Matches empty lines and comments. It is several times as fast as a loop, but only for more than a few lines. */
const linesWithoutValues = /(?:[ \t]*(?:#[^\n\r]*)?(?:\r\n?|\n)){1,4096}/y;
const fewLines = 8;

/** A position in a YAML text. It moves over blanks, comments and line ends, and recognizes the marks between documents. */
export class Cursor {
	/** The text, followed by `char.end`, which does not occur in it. */
	readonly text: string;
	readonly fail: Fail;
	at = 0;
	/** Position of the first character of the current line. */
	lineStart = 0;
	/** Whether a list or map can start here without brackets: the line has only spaces and the marks `-`, `?` and `:` so far. */
	isFresh = true;
	/** Whether the cursor is inside of brackets, where indentation has no meaning. */
	isInFlow = false;

	constructor(text: string, fail: Fail) {
		this.text = `${text}\0`;
		this.fail = fail;
		if (text.charCodeAt(0) === char.byteOrderMark) this.at = this.lineStart = 1;
	}

	/** The current character. */
	get code(): number {
		return this.text.charCodeAt(this.at);
	}

	get column(): number {
		return this.at - this.lineStart;
	}

	/** Returns whether the current character is this one, as a word of its own. */
	isMark(code: number): boolean {
		return this.code === code && isSeparator(this.text.charCodeAt(this.at + 1));
	}

	/** Returns whether a document ends here: at the end of the text, and at `---` and `...`. */
	get isDocumentEnd(): boolean {
		return (
			this.code === char.end || (this.at === this.lineStart && (this.isLineOf(char.minus) || this.isLineOf(char.point)))
		);
	}

	/** Returns whether the character is here three times, as a word of its own. */
	isLineOf(code: number): boolean {
		const { text, at } = this;
		return (
			text.charCodeAt(at) === code &&
			text.charCodeAt(at + 1) === code &&
			text.charCodeAt(at + 2) === code &&
			isSeparator(text.charCodeAt(at + 3))
		);
	}

	/** Skips blanks, comments and line ends. */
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
			if (lines >= fewLines) this.#skipManyLines();
			// Files that are put together have such marks between them.
			if (this.code === char.byteOrderMark) this.lineStart = ++this.at;
			this.isFresh = !this.isInFlow;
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

	/** Skips a line end and the lines after it that have only blanks. Returns the number of line ends. */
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
		linesWithoutValues.lastIndex = this.at;
		if (linesWithoutValues.test(this.text)) this.at = this.lineStart = linesWithoutValues.lastIndex;
	}

	/** Skips tabs, which can separate words but not indent them. Returns the next character. */
	#skipTabs(): number {
		const start = this.at;
		this.skipBlanks();
		const { code } = this;
		if (!this.isFresh || isSeparator(code) || code === char.hash) return code;
		if (start === this.lineStart) this.fail(start, "found a tab where the line must be indented by spaces");
		// After `- ` and after spaces, a tab can come before a text, but not before the keys or items of a list or map.
		this.isFresh = false;
		if (this.text.slice(this.lineStart, start).trim() === "") this.lineStart = noColumn;
		return code;
	}
}
