import { RE2JS } from "re2js";
import { withTimeLimit } from "../async/time-limit.ts";

/**
 * Compiling a regular expression blocks the event loop, so this module estimates the cost first. The cost is called its
 * size, and is measured in characters: the length of the expression, plus extra for repetitions and classes.
 *
 * This is the maximum combined size of the regular expressions in one request.
 */
const sizeMax = 24_576;

/** The size that is still available for additional regular expressions in a request. */
export interface Re2Budget {
	left: number;
}

export function newRe2Budget(): Re2Budget {
	return { left: sizeMax };
}

/**
 * Compiles a regular expression in Go's syntax that a client or another agent has sent. Throws if it is invalid, or so
 * large that compiling it would block the event loop: a few characters can expand to thousands of steps.
 */
export function compileRe2(pattern: string, budget = newRe2Budget()): RE2JS {
	budget.left -= pattern.length;
	if (budget.left >= 0) budget.left -= repeatedSize(pattern) + classesSize(pattern);
	if (budget.left < 0)
		throw new Error(`expression too large: more than ${sizeMax} characters when repetitions and classes are expanded`);
	return RE2JS.compile(pattern);
}

/** A match needs no time limit if it makes at most this many comparisons, because those take at most 40 ms. */
export const quickWorkMax = 400_000;

/** Returns the worst-case number of comparisons for a match: every character against every instruction. */
export function matchingWork(pattern: RE2JS, text: string): number {
	return pattern.programSize() * (text.length + 1);
}

/**
 * Returns the first match and its groups, or undefined if there is no match. Fails with `WORK_TOO_LONG` if matching
 * exceeds the time limit, after which the pattern must not be used again.
 */
export function groupsOfMatch(pattern: RE2JS, text: string): string[] | undefined {
	const find = () => {
		const matcher = pattern.matcher(text);
		if (!matcher.find()) return undefined;
		return Array.from({ length: matcher.groupCount() + 1 }, (_, group) => matcher.group(group) ?? "");
	};

	// Each comparison can copy the positions of all groups, so the work grows with their number.
	const work = matchingWork(pattern, text) * (pattern.groupCount() + 1);
	return work <= quickWorkMax ? find() : withTimeLimit(find);
}

/** Matches quoted text, an escape, a class in brackets, a repetition with its counts, or a single character. */
const tokenPattern =
	/\\Q[\s\S]*?(?:\\E|$)|\\[pPx]\{[^{}]*\}|\\[\s\S]|\[\^?\]?(?:\[:\^?\w+:\]|\\[\s\S]|[^\]\\])*\]?|\{(\d+)(?:,(\d*))?\}|[\s\S]/g;
/**
 * The largest repetition count that RE2 accepts. Larger counts add nothing to the size, so that RE2 can reject them
 * with its more specific error.
 */
const countMax = 1000;

/**
 * Compiling a repetition or a group takes as long as compiling this many extra characters. Alternatives (`|`) get no
 * such extra size, because legitimate expressions list hundreds of them.
 */
const operatorSize = 6;
const operatorPattern = /^[*+?({]/;

/** Returns the size that operators and counted repetitions such as `(ab){3}` add to an expression. */
function repeatedSize(pattern: string): number {
	/** The size of the expression before each open group. */
	const groupStarts: number[] = [];
	let size = 0;
	// The size of the last character, class or group, which a following repetition multiplies.
	let lastItemSize = 0;
	let added = 0;

	for (const [text, minCount, maxCount] of pattern.matchAll(tokenPattern)) {
		if (operatorPattern.test(text)) added += operatorSize;
		if (minCount !== undefined) {
			const count = Math.max(1, Number(minCount), Number(maxCount ?? 0));
			const extra = count > countMax ? 0 : lastItemSize * (count - 1);
			added += extra;
			size += extra;
			lastItemSize += extra;
			if (added > sizeMax) break;
		} else if (text === "(") groupStarts.push(size);
		else if (text === ")") lastItemSize = size - (groupStarts.pop() ?? 0);
		else {
			lastItemSize = text.startsWith("\\Q") ? text.length : 1;
			size += lastItemSize;
		}
	}

	return added;
}

/**
 * Compiling a Unicode class such as `\pL` takes as long as this many characters, and four times as long if case is
 * ignored.
 */
const unicodeClassSize = 16;
/**
 * If case is ignored, RE2 visits every letter in a range such as `[α-ω]` while compiling. Visiting this many letters
 * takes as long as compiling one character of an expression.
 */
const lettersPerCharacter = 64;
const lastLetterWithCase = 0x1e943;

/** Returns the size that Unicode classes and case-insensitive ranges add to an expression. */
function classesSize(pattern: string): number {
	const unicodeSize = unicodeClassSize * [...pattern.matchAll(/\\[pP]/g)].length;
	const ignoresCase = /\(\?[msU]*i/.test(pattern);
	if (!ignoresCase) return unicodeSize;

	// Find each range with a non-ASCII end, and assume the worst case, in which it starts at code point 0.
	let size = 4 * unicodeSize;
	for (const [, hex, letter = ""] of pattern.matchAll(/-(?:\\x\{([0-9a-fA-F]+)\}|(\P{ASCII}))/gu)) {
		const end = hex === undefined ? (letter.codePointAt(0) ?? 0) : Number.parseInt(hex, 16);
		size += Math.min(end, lastLetterWithCase) / lettersPerCharacter;
	}
	return size;
}
