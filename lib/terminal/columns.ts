import { oneLine } from "../text/index.ts";
import { wrapText } from "./wrap.ts";

/** Formats rows as a text table. Columns are separated by two spaces, and lines have no trailing spaces. */
export function formatColumns(rawRows: readonly (readonly string[])[]): string {
	const rows = rawRows.map((row) => row.map(oneLine));
	const widths: number[] = [];
	for (const row of rows) {
		for (const [index, cell] of row.entries()) widths[index] = Math.max(widths[index] ?? 0, cell.length);
	}

	const padRow = (row: readonly string[]) => row.map((cell, index) => cell.padEnd(widths[index] ?? 0)).join("  ");
	return rows.map((row) => `${padRow(row).trimEnd()}\n`).join("");
}

/**
 * Formats a table like `formatColumns`, with the titles in the first row. If the terminal is too narrow, the columns
 * listed in `expendable` are dropped one by one until the table fits. If it still does not fit, each row becomes a
 * block of lines. If the output is not a terminal, all columns are kept, because a program may be reading it.
 */
export function fittedColumns(
	rows: readonly (readonly string[])[],
	{ width, expendable }: { readonly width: number | undefined; readonly expendable: readonly string[] },
): string {
	let visibleRows = rows;
	for (const title of expendable) {
		const text = formatColumns(visibleRows);
		if (width === undefined || fits(text, width)) return text;
		const at = visibleRows[0]?.indexOf(title) ?? -1;
		if (at >= 0) visibleRows = visibleRows.map((row) => row.filter((_, index) => index !== at));
	}

	const text = formatColumns(visibleRows);
	if (width === undefined || fits(text, width)) return text;

	const singleLineRows = rows.map((row) => row.map(oneLine));
	return formatBlocks(singleLineRows, width);
}

/**
 * A column that may be truncated to as few as `min` characters. `keeps` is the part of a cell that remains. Use `end`
 * for names, because that is where they usually differ.
 */
interface Clip {
	readonly title: string;
	readonly min: number;
	readonly keeps: "beginning" | "end";
}

/**
 * Formats a table as an array with one line per row. The columns in `clips` are truncated, in that order, until the
 * table fits.
 */
export function clippedLines(
	rawRows: readonly (readonly string[])[],
	{ width, clips }: { readonly width: number; readonly clips: readonly Clip[] },
): readonly string[] {
	let rows = rawRows.map((row) => row.map(oneLine));
	const titles = rawRows[0] ?? [];

	for (const { title, min, keeps } of clips) {
		const widths = titles.map((_, at) => rows.reduce((widest, row) => Math.max(widest, row[at]?.length ?? 0), 0));
		// Every column except the last is followed by two spaces.
		const tableWidth = widths.reduce((sum, each) => sum + each + 2, -2);
		const excess = tableWidth - width;

		const at = titles.indexOf(title);
		const cellWidthMax = Math.max(min, (widths[at] ?? 0) - excess);
		const clip = (cell: string) =>
			keeps === "end" ? `…${cell.slice(1 - cellWidthMax)}` : `${cell.slice(0, cellWidthMax - 1)}…`;
		rows = rows.map((row) =>
			row.map((cell, index) => (index === at && cell.length > cellWidthMax ? clip(cell) : cell)),
		);
	}

	return formatColumns(rows).split(/(?<=\n)/);
}

export { oneLine };

function fits(text: string, width: number): boolean {
	return text.split("\n").every((line) => line.length <= width);
}

/** Formats each row as a block: its first cell, followed by the other cells with their titles, one per line. */
function formatBlocks([titles = [], ...rows]: readonly (readonly string[])[], width: number): string {
	const indent = " ".repeat(Math.max(...titles.slice(1).map((title) => title.length)) + 4);
	return rows
		.map(([name = "", ...cells]) => {
			const lines = cells.map((cell, at) => {
				const title = `  ${titles[at + 1] ?? ""}`.padEnd(indent.length);
				return `${title}${wrapText(cell, { indent, width }).trimStart()}`;
			});
			return `${name}\n${lines.map((line) => (line.endsWith("\n") ? line : `${line.trimEnd()}\n`)).join("")}`;
		})
		.join("\n");
}

/** Returns the pairs as `k=v, k=v`, sorted by key. */
export function formatPairs(map: Readonly<Record<string, string>> | null, separator = ", "): string {
	return Object.entries(map ?? {})
		.sort(([a], [b]) => (a < b ? -1 : 1))
		.map(([key, value]) => `${key}=${value}`)
		.join(separator);
}
