import { diffLists } from "./compare.ts";

/** A line of a diff. `gap` stands for omitted lines. */
export interface ChangedLine {
	readonly kind: "same" | "added" | "removed" | "gap";
	readonly text: string;
}

/** Number of unchanged lines that are shown before and after a change. */
const contextLines = 3;
/** Longer lines are truncated, and lines beyond `linesMax` are omitted. */
const lineLengthMax = 2_000;
const linesMax = 2_000;
/** Number of unchanged characters that are shown before the first difference in a truncated line. */
const sameLengthMax = 80;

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
	const old = splitLines(before);
	const next = splitLines(after);
	const lines: ChangedLine[] = [];
	let position = 0;

	for (const { from, to, newFrom, newTo } of diffLists(old, next)) {
		const removed = old.slice(from, to);
		const added = next.slice(newFrom, newTo);

		const end = lines.length === 0 ? 0 : Math.min(from, position + contextLines);
		const start = Math.max(end, from - contextLines);
		lines.push(...old.slice(position, end).map((text) => toChangedLine("same", text, false)));
		if (start > end) lines.push({ kind: "gap", text: "" });

		const isOnlySpace = withoutSpace(removed) === withoutSpace(added);
		lines.push(
			...old.slice(start, from).map((text) => toChangedLine("same", text, false)),
			...removed.map((text, at) => toChangedLine("removed", skipCommonPrefix(text, added[at]), isOnlySpace)),
			...added.map((text, at) => toChangedLine("added", skipCommonPrefix(text, removed[at]), isOnlySpace)),
		);
		position = to;
	}

	if (lines.length === 0) return lines;
	const rest = old.slice(position, position + contextLines).map((text) => toChangedLine("same", text, false));
	return [...lines, ...rest].slice(0, linesMax);
}

function splitLines(text: string): readonly string[] {
	return text === "" ? [] : text.split(/(?<=\n)/);
}

function withoutSpace(lines: readonly string[]): string {
	return lines.join("").replaceAll(/\s/g, "");
}

/** Drops the start of a long line if truncation would otherwise hide its first difference from the other line. */
function skipCommonPrefix(line: string, other = ""): string {
	let same = 0;
	while (same < line.length && line[same] === other[same]) same += 1;
	return same < lineLengthMax - sameLengthMax ? line : `…${line.slice(same - sameLengthMax)}`;
}

/** Formats a line for display. Whitespace is made visible if nothing else differs. */
function toChangedLine(kind: ChangedLine["kind"], line: string, isOnlySpace: boolean): ChangedLine {
	const text = isOnlySpace
		? line.replaceAll(/[ \t\r\n]/g, (space) => visibleSpaces[space] ?? "")
		: line.replace(/\r?\n$/, "");
	return { kind, text: text.slice(0, lineLengthMax) };
}
