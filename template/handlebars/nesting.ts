import { DiscoError } from "../../lib/errors.ts";

/**
 * The maximum nesting depth. Handlebars needs time quadratic in the depth, and a few thousand levels overflow the
 * stack.
 */
const levelsMax = 1_000;

/**
 * Matches the tokens that affect the nesting depth:
 * - the start of a tag that opens (`{{#`, `{{^`) or closes (`{{/`) a block, with that character in group 1;
 * - the start of a chained `{{else if ...}}`, in group 2;
 * - the parentheses of a subexpression, and the `}}` that ends a tag;
 * - a string literal, which is matched only so that parentheses inside it are skipped.
 */
const nestingTokens = /\{\{~?\s*(?:([#^/])\s*[*>]?|(else)\b(?!\s*~?\}\}))|\(|\)|\}\}|"(?:[^"\\]|\\.)*"/g;

/** Throws `TEMPLATE_PARSE` if blocks, `else if` or calls are nested too deeply. Takes linear time. */
export function rejectDeepNesting(name: string, text: string): void {
	/** The number of levels that each open block adds: one, plus one for each `else if`. */
	const blocks: number[] = [];
	let blockDepth = 0;
	let callDepth = 0;

	for (const { 0: token, 1: blockMarker, 2: chainedElse, index } of text.matchAll(nestingTokens)) {
		if (token === "(") callDepth++;
		else if (token === ")") callDepth = Math.max(0, callDepth - 1);
		else if (token === "}}") callDepth = 0;
		else if (blockMarker === "/") blockDepth -= blocks.pop() ?? 0;
		else if (blockMarker !== undefined && !isTagEndAt(text, index + token.length)) {
			blocks.push(1);
			blockDepth++;
		} else if (chainedElse !== undefined && blocks.length > 0) {
			blocks[blocks.length - 1] = (blocks.at(-1) ?? 0) + 1;
			blockDepth++;
		}

		if (blockDepth <= levelsMax && callDepth <= levelsMax) continue;
		const line = text.slice(0, index).split("\n").length;
		throw new DiscoError(
			"TEMPLATE_PARSE",
			`${name}: parse: template: :${line}: nested more than ${levelsMax} levels deep`,
		);
	}
}

/**
 * Returns whether a tag ends at this offset. A tag without a name, such as `{{^}}` (meaning `else`), opens no block.
 */
function isTagEndAt(text: string, offset: number): boolean {
	return /^\s*~?\}\}/.test(text.slice(offset, offset + 40));
}
