import { diffLists } from "./compare.ts";

/**
 * A line of a diff. `same` is an unchanged line that is shown as context, and `gap` stands for omitted unchanged lines.
 */
export interface ChangedLine {
	readonly kind: "same" | "added" | "removed" | "gap";
	readonly text: string;
}

/** Number of unchanged lines that are shown before and after a change. */
const contextLines = 3;
/** Lines longer than this are truncated. */
const lineLengthMax = 2_000;
/** A diff is cut off after this many lines. */
const linesMax = 2_000;
/** Number of unchanged characters that are shown before the first difference in a truncated line. */
const contextCharacters = 80;

const visibleSpaces: Readonly<Record<string, string>> = { " ": "·", "\t": "→", "\r": "␍", "\n": "⏎" };

/** Returns the number of added and removed lines: `+1 -1`. */
export function countChanges(before: string, after: string): string {
	let added = 0;
	let removed = 0;
	for (const { from, to, newFrom, newTo } of diffLists(splitLines(before), splitLines(after))) {
		added += newTo - newFrom;
		removed += to - from;
	}
	return [added > 0 ? `+${added}` : "", removed > 0 ? `-${removed}` : ""].join(" ").trim();
}

/** Returns the changed lines of a text with some context. Returns an empty list if the texts are equal. */
export function changedLines(before: string, after: string): readonly ChangedLine[] {
	const oldLines = splitLines(before);
	const newLines = splitLines(after);
	const lines: ChangedLine[] = [];
	// The index of the first old line after the previous change.
	let position = 0;

	for (const { from, to, newFrom, newTo } of diffLists(oldLines, newLines)) {
		const removed = oldLines.slice(from, Math.min(to, from + linesMax));
		const added = newLines.slice(newFrom, Math.min(newTo, newFrom + linesMax));

		// Of the unchanged lines before this change, show those that follow the previous change and those that lead up to
		// this one. Any lines in between become a gap.
		const gapStart = lines.length === 0 ? 0 : Math.min(from, position + contextLines);
		const gapEnd = Math.max(gapStart, from - contextLines);
		lines.push(...oldLines.slice(position, gapStart).map(toContextLine));
		if (gapEnd > gapStart) lines.push({ kind: "gap", text: "" });

		// If only whitespace has changed, the lines would look the same unless it is made visible.
		const showsWhitespace = withoutSpace(removed) === withoutSpace(added);
		lines.push(
			...oldLines.slice(gapEnd, from).map(toContextLine),
			...removed.map((text, at) => toChangedLine("removed", skipCommonPrefix(text, added[at]), showsWhitespace)),
			...added.map((text, at) => toChangedLine("added", skipCommonPrefix(text, removed[at]), showsWhitespace)),
		);
		position = to;
	}

	if (lines.length === 0) return lines;
	const rest = oldLines.slice(position, position + contextLines).map(toContextLine);
	return [...lines, ...rest].slice(0, linesMax);
}

function toContextLine(line: string): ChangedLine {
	return toChangedLine("same", line, false);
}

/** Splits a text into lines, each of which keeps its line break. */
export function splitLines(text: string): readonly string[] {
	return text === "" ? [] : text.split(/(?<=\n)/);
}

function withoutSpace(lines: readonly string[]): string {
	return lines.join("").replaceAll(/\s/g, "");
}

/** Drops the start of a long line if truncation would otherwise hide its first difference from the other line. */
function skipCommonPrefix(line: string, other = ""): string {
	let same = 0;
	while (same < line.length && line[same] === other[same]) same += 1;
	return same < lineLengthMax - contextCharacters ? line : `…${line.slice(same - contextCharacters)}`;
}

/** Formats a line for display. With `showsWhitespace`, whitespace is replaced by visible symbols. */
function toChangedLine(kind: ChangedLine["kind"], line: string, showsWhitespace: boolean): ChangedLine {
	const text = showsWhitespace
		? line.replaceAll(/[ \t\r\n]/g, (space) => visibleSpaces[space] ?? "")
		: line.replace(/\r?\n$/, "");
	return { kind, text: text.slice(0, lineLengthMax) };
}
