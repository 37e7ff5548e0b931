/** Lists up to this length are drawn as a whole, so that the browser's search finds every row. */
export const wholeMax = 100;
/** The drawn part grows and shrinks by this many rows, so that scrolling by one row usually draws nothing. */
const step = 10;

/** Positions of drawn rows: from `first` up to, but without, `end`. */
export interface Range {
	readonly first: number;
	readonly end: number;
}

/** A row of a table, or a gap that stands for several rows of the same height. Positions are relative to the window. */
export interface Block {
	readonly at: number;
	readonly count: number;
	readonly top: number;
	readonly bottom: number;
}

/** Returns the rows that are between `top` and `bottom`, rounded up to whole steps. Undefined if none are. */
export function rangeOf(blocks: Iterable<Block>, top: number, bottom: number): Range | undefined {
	let first = Number.POSITIVE_INFINITY;
	let end = 0;
	for (const { at, count, top: start, bottom: stop } of blocks) {
		if (stop <= top || start >= bottom) continue;
		const height = (stop - start) / count;
		first = Math.min(first, at + Math.floor(Math.max(0, top - start) / height));
		end = Math.max(end, at + Math.min(count, Math.ceil((bottom - start) / height)));
	}
	return end === 0 ? undefined : { first: Math.floor(first / step) * step, end: Math.ceil(end / step) * step };
}

/** A row to draw, or a gap in place of `count` rows. */
export interface Part {
	readonly at: number;
	readonly count: number;
	readonly isGap: boolean;
}

/** Returns the rows to draw and the gaps between them: those in the range, and those for which `isKept` is true. */
export function partsOf(total: number, { first, end }: Range, isKept: (at: number) => boolean): readonly Part[] {
	const parts: Part[] = [];
	let gapFrom = 0;
	for (let at = 0; at < total; at++) {
		if (total > wholeMax && (at < first || at >= end) && !isKept(at)) continue;
		if (at > gapFrom) parts.push({ at: gapFrom, count: at - gapFrom, isGap: true });
		parts.push({ at, count: 1, isGap: false });
		gapFrom = at + 1;
	}
	if (total > gapFrom) parts.push({ at: gapFrom, count: total - gapFrom, isGap: true });
	return parts;
}
