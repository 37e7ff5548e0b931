import type { RE2JS } from "re2js";
import { BoundedMap } from "../../lib/collections/bounded-map.ts";
import { goFunc, toWellFormed } from "../gotmpl/index.ts";
import type { FunctionFamily } from "./context.ts";

/** The RE2 package, after `loadRegex` has loaded it. */
let engine: typeof RE2JS | undefined;

/** Loads the RE2 package, which only templates with regular expressions need. */
export async function loadRegex(): Promise<void> {
	engine = (await import("re2js")).RE2JS;
}

/** Functions for RE2 expressions. */
export const regexFunctions: FunctionFamily = {
	regexMatch: goFunc("func(string, string) (bool, error)", (expression: string, text: string) =>
		compileRegex(expression).matcher(text).find(),
	),
	regexReplaceAll: goFunc(
		"func(string, string, string) (string, error)",
		(expression: string, replacement: string, text: string) => regexReplace(expression, text, replacement),
	),
};

const cacheSizeMax = 500;
const compiled = new BoundedMap<string, RE2JS>({ entriesMax: cacheSizeMax });

/** Compiles an expression. Errors have Go's text (`error parsing regexp: missing closing ): ...`). */
export function compileRegex(expression: string): RE2JS {
	const cached = compiled.peek(expression);
	if (cached !== undefined) return cached;

	if (engine === undefined) throw new Error("the regular expression engine was not loaded");
	if (toWellFormed(expression) !== expression) {
		throw new Error(`error parsing regexp: invalid UTF-8: \`${toWellFormed(expression)}\``);
	}

	let regex: RE2JS;
	try {
		regex = engine.compile(expression);
	} catch (error) {
		const text = (error as Error).message.replace(/^error parsing regexp: /, "");
		throw new Error(`error parsing regexp: ${text}`);
	}

	compiled.set(expression, regex);
	return regex;
}

/** A match: its position and groups. A group that did not take part in the match is undefined. */
interface RegexMatch {
	readonly start: number;
	readonly end: number;
	readonly groups: readonly (string | undefined)[];
}

/**
 * Yields all matches as Go's `FindAll` does: an empty match directly after another match is left out. A negative
 * `limit` means no limit.
 */
export function* regexMatches(expression: string, text: string, limit = -1): Generator<RegexMatch> {
	const matcher = compileRegex(expression).matcher(text);
	let count = 0;
	let previousEnd = -1;

	while ((limit < 0 || count < limit) && matcher.find()) {
		const start = matcher.start();
		const end = matcher.end();
		if (start === end && start === previousEnd) continue;
		previousEnd = end;
		const groups: (string | undefined)[] = [];
		for (let group = 0; group <= matcher.groupCount(); group++) groups.push(matcher.group(group) ?? undefined);
		count++;
		yield { start, end, groups };
	}
}

/** The number of matches to count between two calls to `yieldToOthers`. */
const matchesPerSlice = 500;

/**
 * Counts the matches of the expression, up to `limit`; `^` and `$` match at line boundaries. `yieldToOthers` is called
 * periodically, so that other work can run.
 */
export async function countMatches(
	expression: string,
	text: string,
	limit: number,
	yieldToOthers: () => Promise<void>,
): Promise<number> {
	const regex = compileRegex(`(?m)${expression}`);
	let count = 0;

	// If no match can span lines, the text is searched in chunks, so that a large file does not block the event loop.
	for (const chunk of mayCrossLinesPattern.test(expression) ? [text] : splitIntoChunks(text)) {
		const matcher = regex.matcher(chunk);
		let previousEnd = -1;
		for (let found = 1; count < limit && matcher.find(); found++) {
			// As in Go's `FindAll`, an empty match directly after another match does not count.
			const isEmptyAfterMatch = matcher.start() === matcher.end() && matcher.start() === previousEnd;
			if (!isEmptyAfterMatch) count++;
			previousEnd = matcher.end();
			if (found % matchesPerSlice === 0) await yieldToOthers();
		}
		if (count >= limit) break;
		await yieldToOthers();
	}

	return count;
}

/**
 * Detects expressions that might match a newline or depend on the start or end of the text, and so cannot be applied to
 * the text in chunks. It looks for escapes (except for escaped punctuation, `\d`, `\w` and `\b`), `[^`, `[:`, flags
 * other than `i`, and control characters.
 */
const mayCrossLinesPattern = /\\[^.*+?()|{}[\]^$\-/dwb]|\[\^|\[:|\(\?(?!:|P?<|i\))|[^ -\uffff]/;
const chunkLength = 65_536;

/**
 * Splits a text into chunks of about `chunkLength` characters that consist of complete lines. The newline between two
 * chunks is dropped.
 */
function* splitIntoChunks(text: string): Generator<string> {
	for (let at = 0; at <= text.length; ) {
		const lineEnd = text.indexOf("\n", at + chunkLength);
		const end = lineEnd === -1 ? text.length : lineEnd;
		yield text.slice(at, end);
		at = end + 1;
	}
}

/**
 * Replaces matches like Go's `ReplaceAllString`. The replacement can refer to groups as `$1`, `${1}` or `${name}`, and
 * `$$` is a literal dollar sign. As in Go, `$1x` refers to the group named `1x`.
 */
export function regexReplace(expression: string, text: string, replacement: string): string {
	const names = compileRegex(expression).namedGroups() as Readonly<Record<string, number>>;
	return replaceMatches(expression, text, (match) => expandReplacement(replacement, match, names));
}

/** Replaces each match with the result of `replace`. */
export function replaceMatches(expression: string, text: string, replace: (match: RegexMatch) => string): string {
	let result = "";
	let at = 0;
	for (const match of regexMatches(expression, text)) {
		result += text.slice(at, match.start) + replace(match);
		at = match.end;
	}
	return result + text.slice(at);
}

function expandReplacement(template: string, match: RegexMatch, names: Readonly<Record<string, number>>): string {
	return template.replace(/\$(?:\$|\{(\w+)\}|(\w+))/g, (reference, braced?: string, bare?: string) => {
		if (reference === "$$") return "$";
		const name = braced ?? bare ?? "";
		const group = /^\d+$/.test(name) ? Number(name) : names[name];
		return group === undefined ? "" : (match.groups[group] ?? "");
	});
}
