// The package describes a mistake in the terms of YAML's grammar, and often at the value before the faulty line.

import type { YAMLError } from "yaml";

const quoteAdvice = "put the whole value in quotes";
const misalignedText =
	"the indentation of this line matches no line above it; align it with the keys or dashes of its level";

/** Returns the offset of a syntax error, and its cause in plain words. */
export function explainSyntaxError(
	text: string,
	error: YAMLError,
): { readonly offset: number; readonly reason: string } {
	const [offset] = error.pos;
	const lineStart = offset === 0 ? 0 : text.lastIndexOf("\n", offset - 1) + 1;
	const before = text.slice(lineStart, offset);
	const [rest = ""] = text.slice(offset).split("\n", 1);
	const isFirstInLine = before.trim() === "";

	if (error.code === "BLOCK_AS_IMPLICIT_KEY" && !isFirstInLine) {
		// A line that is indented too far continues the value before it, up to its own colon.
		const colonAt = offset + text.slice(offset).search(/:(?:\s|$)/);
		if (colonAt < offset + rest.length)
			return {
				offset,
				reason: `a value cannot contain a colon before a space; ${quoteAdvice}, or start a new line for each key`,
			};
		return {
			offset: colonAt,
			reason: "this line is indented more than the key above it, which already has a value; align them",
		};
	}

	const reason = findCause(error, before, rest);
	return { offset, reason: reason ?? error.message.replace(/^[A-Z](?=[a-z ])/, (letter) => letter.toLowerCase()) };
}

/** `before` and `rest` are the parts of the line on both sides of the error. */
function findCause({ code, message }: YAMLError, before: string, rest: string): string | undefined {
	const line = (before + rest).trim();
	const isFirstInLine = before.trim() === "" || rest.startsWith(" ");
	const isItem = /^-(?:\s|$)/.test(line);
	const isPair = /:(?:\s|$)/.test(line);

	if (code === "TAB_AS_INDENT") return "tabs are not allowed as indentation; use spaces";
	if (code === "BAD_SCALAR_START") return `a value cannot start with ${rest.charAt(0)}; ${quoteAdvice}`;
	if (code === "BAD_DQ_ESCAPE")
		return `invalid escape sequence ${rest.slice(0, 2)}; write \\\\ for a backslash, or use single quotes`;
	if (code === "BLOCK_IN_FLOW" || (code === "MISSING_CHAR" && message.startsWith("Missing ,")))
		return "a comma is missing between the items in brackets; if they are text, put the whole value in quotes";
	if (
		!["BAD_INDENT", "BLOCK_AS_IMPLICIT_KEY", "MISSING_CHAR", "MULTILINE_IMPLICIT_KEY", "UNEXPECTED_TOKEN"].includes(
			code,
		)
	)
		return undefined;

	if (/^[\]}]/.test(rest)) return `this ${rest.charAt(0)} closes no bracket`;
	if (isFirstInLine && (isItem || isPair)) return misalignedText;
	if (isFirstInLine && /^[^,[{]/.test(line))
		return "expected KEY: VALUE, with a space after the colon; if the line continues a text, indent it more";

	if (code !== "UNEXPECTED_TOKEN") return undefined;
	if (/^-(?:\s|$)/.test(rest)) return "a list cannot start in the line of its key; move the dash to the next line";
	if (/[|>][-+\d]*\s*$/.test(before))
		return "the text after | or > must begin on the next line; or put the value in quotes";
	if (/["'\]}]\s*$/.test(before)) return `the value continues after its closing quote or bracket; ${quoteAdvice}`;
	return undefined;
}
