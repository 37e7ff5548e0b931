import { DiscoError, type ErrorCode } from "../errors.ts";
import { quoteText, stripByteOrderMark } from "../text/index.ts";
import type { Position } from "./node.ts";

/**
 * Reads a configuration file's text and tracks the current position. Both the HCL parser and the JSON parser use it.
 */
export interface Cursor {
	/** Returns the character at the position, or `distance` characters after it; empty at the end. */
	peek(distance?: number): string;
	/** Returns whether the text at the position starts with `expected`. */
	at(expected: string): boolean;
	/**
	 * Skips and returns the match of a sticky (`y`) expression at the position; returns undefined if it does not match.
	 */
	take(pattern: RegExp): string | undefined;
	/** Skips and returns `count` characters (UTF-16 code units). */
	skip(count: number): string;
	readonly ended: boolean;
	/** Returns whether the parser should pause, because enough text has been read since this last returned true. */
	isPauseDue(): boolean;
	position(): Position;
	/** Returns an error with the code `CONFIG_SYNTAX` and `FILE:LINE:COLUMN: ` before the message. */
	fail(message: string, at?: Position): DiscoError;
}

/** A line of a file. All positions in it share this object. */
interface Line {
	readonly file: string;
	readonly number: number;
	/** The text of the whole file, and the offset at which the line begins. */
	readonly text: string;
	readonly start: number;
}

/**
 * A position whose column is computed only on demand. Computing it scans the line, which can be as long as the whole
 * file. The class has few fields, because positions make up half of the objects that the garbage collector has to visit
 * in a parsed file.
 */
class LazyPosition implements Position {
	readonly #line: Line;
	readonly #offset: number;

	constructor(line: Line, offset: number) {
		this.#line = line;
		this.#offset = offset;
	}

	get file(): string {
		return this.#line.file;
	}

	get line(): number {
		return this.#line.number;
	}

	get column(): number {
		const before = this.#line.text.slice(this.#line.start, this.#offset);
		// A character outside of the Basic Multilingual Plane has two UTF-16 code units. Drop the second, so that it counts
		// as one column.
		return before.replaceAll(/[\udc00-\udfff]+/g, "").length + 1;
	}
}

/** Texts up to this length are read without a pause. */
const firstStepLength = 4096;
/**
 * The number of characters that are read between later pauses. It is small for the sake of garbage collection: V8's
 * incremental marking sees the variables of a running generator only at a `yield`. If a collection ends before the next
 * `yield`, it has to visit the whole parsed tree in one go, which takes 100 ms for 512 KiB of text.
 */
const stepLength = 128;

/** Creates a cursor. Removes a byte-order mark, and normalizes line endings to `\n`. */
export function createCursor(source: string, file: string): Cursor {
	const text = stripByteOrderMark(source).replaceAll("\r\n", "\n");
	let offset = 0;
	let line = 1;
	let lineStart = 0;
	let pauseAt = firstStepLength;

	const skip = (count: number) => {
		const taken = text.slice(offset, offset + count);
		for (let newline = taken.indexOf("\n"); newline >= 0; newline = taken.indexOf("\n", newline + 1)) {
			line++;
			lineStart = offset + newline + 1;
		}
		offset += taken.length;
		return taken;
	};

	let sharedLine: Line | undefined;
	const position = () => {
		if (sharedLine?.number !== line) sharedLine = { file, number: line, text, start: lineStart };
		return new LazyPosition(sharedLine, offset);
	};

	return {
		peek: (distance = 0) => text[offset + distance] ?? "",
		at: (expected) => text.startsWith(expected, offset),
		take(pattern) {
			pattern.lastIndex = offset;
			return pattern.test(text) ? skip(pattern.lastIndex - offset) : undefined;
		},
		skip,
		get ended() {
			return offset >= text.length;
		},
		isPauseDue() {
			if (offset < pauseAt) return false;
			pauseAt = offset + stepLength;
			return true;
		},
		position,
		fail: (message, at = position()) => configError("CONFIG_SYNTAX", at, message),
	};
}

/** Returns a configuration error whose message starts with the position. */
export function configError(code: ErrorCode, at: Position, message: string): DiscoError {
	return new ConfigError(code, at, message);
}

/** An error at a position in a configuration file. */
export class ConfigError extends DiscoError {
	readonly at: Position;
	/** The message without the position. */
	readonly reason: string;

	constructor(code: ErrorCode, at: Position, reason: string) {
		super(code, `${at.file}:${at.line}:${at.column}: ${reason}`);
		this.at = at;
		this.reason = reason;
	}
}

/** Describes the text at the cursor for an "expected X, found Y" message. */
export function describeNext(cursor: Cursor): string {
	if (cursor.ended) return "the end of the file";
	// Two code units are needed for a character outside of the Basic Multilingual Plane.
	const [character = ""] = cursor.peek() + cursor.peek(1);
	if (character === "\n" || character === "\r") return "the end of the line";

	const quoted = character === '"' ? "'\"'" : quoteText(character);
	if (/[“”„‟«»‘’]/.test(character)) return `${quoted}; use straight quotes (")`;
	const isEscaped = /^"\\[xu]/.test(quoted);
	return isEscaped ? `the invisible character ${quoted}; delete it` : quoted;
}

/**
 * Matches whitespace, line endings, and the invisible characters that are left between words when text is copied from
 * web pages.
 */
export const blanks = /[\s\u200b-\u200d\u2060\ufeff]+/y;
