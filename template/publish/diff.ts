import { diffArrays } from "diff/lib/diff/array.js";

/** Number of unchanged lines that are shown before and after a change. */
const contextLines = 3;

/**
 * The maximum number of differing lines for which the shortest diff is computed. The time and memory required grow with
 * the square of that number.
 */
const editsMax = 2_000;

/** One line of a diff: unchanged (` `), removed (`-`) or added (`+`). */
interface Edit {
	readonly kind: " " | "-" | "+";
	readonly line: string;
}

/**
 * Returns a unified diff of two texts with `name` in its header, or an empty string if they are equal. An undefined
 * text means that the file does not exist.
 *
 * The diff is minimal if at most 2,000 lines differ. Otherwise, all lines between the common prefix and the common
 * suffix are shown as replaced.
 */
export function unifiedDiff(name: string, before: string | undefined, after: string | undefined): string {
	if (before === after) return "";
	return diffHeader(name, before, after) + formatHunks(editsBetween(splitLines(before ?? ""), splitLines(after ?? "")));
}

function diffHeader(name: string, before: string | undefined, after: string | undefined): string {
	return `--- ${before === undefined ? "/dev/null" : name}\n+++ ${after === undefined ? "/dev/null" : name}\n`;
}

/**
 * The maximum number of differing lines, and of characters, that are compared for an excerpt. Comparing large texts in
 * full would block the program.
 */
const excerptEditsMax = 100;
const excerptLengthMax = 65_536;

/**
 * Returns the first `count` lines of the diff that `unifiedDiff` would return. It is fast for texts of any length,
 * because it compares only a window that starts just before the first difference.
 */
export function changeExcerpt(name: string, before: string | undefined, after: string, count: number): string {
	const windowStart = lineAbove(before ?? "", commonPrefixLength(before ?? "", after), contextLines);
	const textInWindow = (text: string) =>
		dropPartialLastLine(text.slice(windowStart, windowStart + excerptLengthMax), text.length - windowStart);
	const skippedLines = (before ?? "").slice(0, windowStart).split("\n").length - 1;

	const edits = editsBetween(splitLines(textInWindow(before ?? "")), splitLines(textInWindow(after)), excerptEditsMax);
	const diff = diffHeader(name, before, after) + formatHunks(edits, skippedLines);

	// If the texts continue beyond the window, the number of remaining lines is unknown.
	const isTruncated = Math.max(before?.length ?? 0, after.length) - windowStart > excerptLengthMax;
	return truncateLines(diff, count, isTruncated);
}

function commonPrefixLength(left: string, right: string): number {
	// Compare whole blocks first, because that is much faster than comparing single characters.
	const blockLength = 4_096;
	let at = 0;
	while (at + blockLength <= left.length && left.slice(at, at + blockLength) === right.slice(at, at + blockLength))
		at += blockLength;
	while (at < left.length && left[at] === right[at]) at++;
	return at;
}

/** Returns the offset of the line that is `lines` lines above the line containing offset `at`. */
function lineAbove(text: string, at: number, lines: number): number {
	const lineStart = (offset: number) => (offset <= 0 ? 0 : text.lastIndexOf("\n", offset - 1) + 1);
	let start = lineStart(at);
	for (let line = 0; line < lines && start > 0; line++) start = lineStart(start - 1);
	return start;
}

/**
 * Takes a slice of a text of `fullLength` characters. If the slice ends before the text does, removes its incomplete
 * last line.
 */
function dropPartialLastLine(text: string, fullLength: number): string {
	return text.length < fullLength ? text.slice(0, text.lastIndexOf("\n") + 1) : text;
}

/** Returns the first `count` lines, followed by the number of omitted lines unless the diff is partial. */
function truncateLines(diff: string, count: number, isPartial: boolean): string {
	const lines = diff.replace(/\n$/, "").split("\n");
	if (lines.length <= count) return lines.join("\n");
	return [...lines.slice(0, count), isPartial ? "... and more" : `... ${lines.length - count} more lines`].join("\n");
}

/** Splits a text into lines. As in diff(1), a last line without a newline is marked. */
function splitLines(text: string): readonly string[] {
	if (text === "") return [];
	const lines = text.split("\n");
	const last = lines.pop();
	return last === "" || last === undefined ? lines : [...lines, `${last}\n\\ No newline at end of file`];
}

/**
 * Returns the edits that turn `before` into `after`. The common prefix and suffix are excluded from the expensive
 * comparison.
 */
function editsBetween(before: readonly string[], after: readonly string[], maxEditLength = editsMax): readonly Edit[] {
	let start = 0;
	while (start < before.length && start < after.length && before[start] === after[start]) start++;

	let end = 0;
	const shorter = Math.min(before.length, after.length) - start;
	while (end < shorter && before[before.length - 1 - end] === after[after.length - 1 - end]) end++;

	const removed = before.slice(start, before.length - end);
	const added = after.slice(start, after.length - end);
	const asUnchanged = (lines: readonly string[]) => lines.map((line): Edit => ({ kind: " ", line }));
	return [
		...asUnchanged(before.slice(0, start)),
		...(shortestEdits(removed, added, maxEditLength) ?? replaceAllLines(removed, added)),
		...asUnchanged(before.slice(before.length - end)),
	];
}

function replaceAllLines(removed: readonly string[], added: readonly string[]): readonly Edit[] {
	return [...removed.map((line): Edit => ({ kind: "-", line })), ...added.map((line): Edit => ({ kind: "+", line }))];
}

/** Returns the shortest list of edits, or undefined if more than `maxEditLength` lines differ. */
function shortestEdits(before: string[], after: string[], maxEditLength: number): readonly Edit[] | undefined {
	return diffArrays(before, after, { maxEditLength })?.flatMap(({ added, removed, value }) => {
		const kind = added ? "+" : removed ? "-" : " ";
		return value.map((line): Edit => ({ kind, line }));
	});
}

/**
 * Groups the edits into hunks with context lines. `linesBefore` is the number of lines in the file before the first
 * edit.
 */
function formatHunks(edits: readonly Edit[], linesBefore = 0): string {
	const parts: string[] = [];
	let oldLine = 1 + linesBefore;
	let newLine = 1 + linesBefore;
	let position = 0;

	while (position < edits.length) {
		const firstChange = edits.findIndex(({ kind }, index) => index >= position && kind !== " ");
		if (firstChange < 0) break;

		// Find the last change of this hunk. Two changes share a hunk if they are so close that their context lines would
		// touch.
		const start = Math.max(position, firstChange - contextLines);
		let end = firstChange;
		for (
			let index = firstChange, unchangedLines = 0;
			index < edits.length && unchangedLines <= 2 * contextLines;
			index++
		) {
			unchangedLines = edits[index]?.kind === " " ? unchangedLines + 1 : 0;
			if (unchangedLines === 0) end = index;
		}
		const stop = Math.min(edits.length, end + 1 + contextLines);

		oldLine += start - position;
		newLine += start - position;
		const hunk = edits.slice(start, stop);
		const oldCount = hunk.filter(({ kind }) => kind !== "+").length;
		const newCount = hunk.filter(({ kind }) => kind !== "-").length;

		parts.push(`@@ -${formatRange(oldLine, oldCount)} +${formatRange(newLine, newCount)} @@\n`);
		for (const { kind, line } of hunk) parts.push(`${kind}${line}\n`);

		oldLine += oldCount;
		newLine += newCount;
		position = stop;
	}

	return parts.join("");
}

/**
 * Formats the range of a hunk as POSIX diff does: an empty range refers to the preceding line, and a one-line range
 * omits the length.
 */
function formatRange(line: number, count: number): string {
	if (count === 0) return `${line - 1},0`;
	return count === 1 ? String(line) : `${line},${count}`;
}
