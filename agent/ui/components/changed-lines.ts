import { compare } from "./compare.ts";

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
	for (const { from, to, newFrom, newTo } of compare(linesOf(before), linesOf(after))) {
		added += newTo - newFrom;
		removed += to - from;
	}
	return [added > 0 ? `+${added}` : "", removed > 0 ? `-${removed}` : ""].join(" ").trim();
}

/** Returns the changed lines of a text with some context. Returns an empty list if the texts are equal. */
export function changedLines(before: string, after: string): readonly ChangedLine[] {
	const old = linesOf(before);
	const next = linesOf(after);
	const lines: ChangedLine[] = [];
	let shown = 0;

	for (const { from, to, newFrom, newTo } of compare(old, next)) {
		const removed = old.slice(from, to);
		const added = next.slice(newFrom, newTo);

		const end = lines.length === 0 ? 0 : Math.min(from, shown + contextLines);
		const start = Math.max(end, from - contextLines);
		lines.push(...old.slice(shown, end).map((text) => lineOf("same", text, false)));
		if (start > end) lines.push({ kind: "gap", text: "" });

		const isOnlySpace = withoutSpace(removed) === withoutSpace(added);
		lines.push(
			...old.slice(start, from).map((text) => lineOf("same", text, false)),
			...removed.map((text, at) => lineOf("removed", partOf(text, added[at]), isOnlySpace)),
			...added.map((text, at) => lineOf("added", partOf(text, removed[at]), isOnlySpace)),
		);
		shown = to;
	}

	if (lines.length === 0) return lines;
	const rest = old.slice(shown, shown + contextLines).map((text) => lineOf("same", text, false));
	return [...lines, ...rest].slice(0, linesMax);
}

function linesOf(text: string): readonly string[] {
	return text === "" ? [] : text.split(/(?<=\n)/);
}

function withoutSpace(lines: readonly string[]): string {
	return lines.join("").replaceAll(/\s/g, "");
}

/** Drops the start of a long line if truncation would otherwise hide its first difference from the other line. */
function partOf(line: string, other = ""): string {
	let same = 0;
	while (same < line.length && line[same] === other[same]) same += 1;
	return same < lineLengthMax - sameLengthMax ? line : `…${line.slice(same - sameLengthMax)}`;
}

/** Formats a line for display. Whitespace is made visible if nothing else differs. */
function lineOf(kind: ChangedLine["kind"], line: string, isOnlySpace: boolean): ChangedLine {
	const text = isOnlySpace
		? line.replaceAll(/[ \t\r\n]/g, (space) => visibleSpaces[space] ?? "")
		: line.replace(/\r?\n$/, "");
	return { kind, text: text.slice(0, lineLengthMax) };
}
