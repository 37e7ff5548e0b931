import { DiscoError } from "../../lib/errors.ts";

/**
 * Maximum nesting depth. Handlebars takes time quadratic in the depth, and a few thousand levels overflow the stack.
 */
const levelsMax = 1_000;

/** Matches tags that open, continue or close a block, and the parentheses of calls inside a tag. */
const tags = /\{\{~?\s*(?:([#^/])\s*[*>]?|(else)\b(?!\s*~?\}\}))|\(|\)|\}\}|"(?:[^"\\]|\\.)*"/g;

/** Throws `TEMPLATE_PARSE` if blocks, `else if` or calls are nested too deeply. Takes linear time. */
export function rejectDeepNesting(name: string, text: string): void {
	/** The number of levels that each open block adds: one, plus one for each `else if`. */
	const blocks: number[] = [];
	let levels = 0;
	let calls = 0;

	for (const { 0: tag, 1: mark, 2: chained, index } of text.matchAll(tags)) {
		if (tag === "(") calls++;
		else if (tag === ")") calls = Math.max(0, calls - 1);
		else if (tag === "}}") calls = 0;
		else if (mark === "/") levels -= blocks.pop() ?? 0;
		else if (mark !== undefined && !/^\s*~?\}\}/.test(text.slice(index + tag.length, index + tag.length + 40))) {
			blocks.push(1);
			levels++;
		} else if (chained !== undefined && blocks.length > 0) {
			blocks[blocks.length - 1] = (blocks.at(-1) ?? 0) + 1;
			levels++;
		}

		if (levels <= levelsMax && calls <= levelsMax) continue;
		const line = text.slice(0, index).split("\n").length;
		throw new DiscoError(
			"TEMPLATE_PARSE",
			`${name}: parse: template: :${line}: nested more than ${levelsMax} levels deep`,
		);
	}
}
