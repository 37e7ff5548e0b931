// The source line of a template's error is not a part of its message, which also goes into reports of one line.

import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { redacted } from "../../lib/secrets/redactor.ts";
import { oneLine } from "../../lib/text/index.ts";
import type { Place } from "../gotmpl/index.ts";
import { maskVaultArguments, mayWriteToVault } from "./vault-arguments.ts";

/** Of a longer line, this many characters are shown on each side of the place. */
const contextLength = 80;

const excerpts = new WeakMap<Error, readonly string[]>();

/** Converts a line and a column to a place. Without a column, the place is the first tag in that line. */
export function toPlace(text: string, line: number, column?: number): Place | undefined {
	const lines = text.split("\n", line);
	if (line < 1 || lines.length < line) return undefined;

	const last = lines.pop() ?? "";
	const start = lines.reduce((sum, each) => sum + each.length + 1, 0);
	return { text, offset: start + Math.min(last.length, column ?? Math.max(0, last.indexOf("{{"))) };
}

/** Yields an error and its causes. */
function* chainOf(error: unknown): Generator<Error> {
	for (let each = error; each instanceof Error; each = each.cause) yield each;
}

/** Keeps the source line of an error, if one of its causes has a `place`. `redact` removes the secrets in use. */
export function attachExcerpt(error: Error, redact: (text: string) => string = (text) => text): void {
	// If one template executes another, the innermost place is that of the mistake.
	const place = [...chainOf(error)].flatMap((each) => (each as { place?: Place }).place ?? []).at(-1);
	if (place === undefined) return;

	excerpts.set(error, formatExcerpt(place, redact));
	// The message quotes the same source.
	if (mayWriteToVault(place.text)) error.message = maskVaultArguments(error.message, () => redacted);
}

/** Returns the source line of an error and the mark below it, or no lines. */
export function excerptOf(error: unknown): readonly string[] {
	return [...chainOf(error)].map((each) => excerpts.get(each)).find((lines) => lines !== undefined) ?? [];
}

/** Logs an error, and below it the source line if it is a template's. */
export function logWithExcerpt(log: Logger, error: unknown, message = errorMessage(error)): void {
	for (const line of [message, ...excerptOf(error)]) log.error(line);
}

function formatExcerpt({ text, offset }: Place, redact: (text: string) => string): readonly string[] {
	const linesBefore = text.slice(0, offset).split("\n");
	const column = linesBefore.at(-1)?.length ?? 0;
	const [line = ""] = text.slice(offset - column).split(/\r?\n/, 1);

	const masked = mayWriteToVault(text) ? maskVaultArguments(line, (value) => "*".repeat(value.length)) : line;
	const shown = redact(masked);
	// A secret that reaches over the place moves the mark to its beginning.
	const start = redact(masked.slice(0, column));
	let at = 0;
	while (at < start.length && start[at] === shown[at]) at++;

	const show = (part: string) => oneLine(part.replaceAll("\t", " "));
	const before = (at > contextLength ? "..." : "") + show(shown.slice(Math.max(0, at - contextLength), at));
	const after = show(shown.slice(at, at + contextLength)) + (shown.length > at + contextLength ? "..." : "");

	const number = String(linesBefore.length);
	return [`  ${number} | ${before}${after}`, `  ${" ".repeat(number.length)} | ${" ".repeat([...before].length)}^`];
}
