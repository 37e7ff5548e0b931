import type { Steps } from "../async/steps.ts";
import { trimEndMatching } from "../text/index.ts";
import type { Cursor } from "./cursor.ts";

/**
 * Reads a heredoc: `<<MARK`, and the text up to a line that contains only `MARK`. As in HCL 1, the result keeps its
 * last newline and the indentation of the closing `MARK`. With `<<-MARK`, that indentation is instead removed from
 * every line, provided that all lines have it.
 */
export function* takeHeredoc(cursor: Cursor): Steps<string> {
	const start = cursor.position();
	const opening = cursor.take(/<<-?[\p{L}\p{Nd}_]+[ \t]*\r?\n/uy);
	if (opening === undefined) throw cursor.fail('expected a name after "<<" and then a new line, as in <<EOF', start);

	const shouldUnindent = opening.startsWith("<<-");
	const mark = opening.replace(/^<<-?/, "").trim();
	const lines: string[] = [];

	for (;;) {
		if (cursor.isPauseDue()) yield;
		if (cursor.ended)
			throw cursor.fail(
				`the text after <<${mark} is not terminated; end it with a line that contains only ${mark}`,
				start,
			);

		const line = cursor.take(/[^\n]*/y) ?? "";
		const lineWithoutCr = trimEndMatching(line, /\r/);
		if (lineWithoutCr.trimStart() === mark) {
			const indentation = lineWithoutCr.slice(0, lineWithoutCr.length - mark.length);
			return shouldUnindent ? unindent(lines, indentation) : joinLines(lines) + indentation;
		}
		lines.push(line);
		cursor.skip(1);
	}
}

function unindent(lines: readonly string[], indentation: string): string {
	if (indentation === "" || !lines.every((line) => line.startsWith(indentation))) return joinLines(lines);
	return joinLines(lines.map((line) => line.slice(indentation.length)));
}

function joinLines(lines: readonly string[]): string {
	return lines.length === 0 ? "" : `${lines.join("\n")}\n`;
}
