/** Lists up to this length are rendered in full, so that the browser's search finds every row. */
export const fullRenderMax = 100;
/** The rendered range grows and shrinks by this many rows, so that scrolling by one row usually renders nothing new. */
const rowsPerStep = 10;

/** The indexes of the rendered rows, from `first` (inclusive) to `end` (exclusive). */
export interface Range {
	readonly first: number;
	readonly end: number;
}

/** A table row, or a gap that stands for several rows of the same height. Positions are relative to the viewport. */
export interface Block {
	/** The index of the first row in the block. */
	readonly at: number;
	readonly count: number;
	readonly top: number;
	readonly bottom: number;
}

/**
 * Returns the range of rows between the positions `top` and `bottom`, rounded outwards to multiples of `rowsPerStep`.
 * Returns undefined if no row is there.
 */
export function findVisibleRange(blocks: Iterable<Block>, top: number, bottom: number): Range | undefined {
	let first = Number.POSITIVE_INFINITY;
	let end = 0;

	for (const { at, count, top: start, bottom: stop } of blocks) {
		if (stop <= top || start >= bottom) continue;
		const rowHeight = (stop - start) / count;
		first = Math.min(first, at + Math.floor(Math.max(0, top - start) / rowHeight));
		end = Math.max(end, at + Math.min(count, Math.ceil((bottom - start) / rowHeight)));
	}

	return end === 0
		? undefined
		: { first: Math.floor(first / rowsPerStep) * rowsPerStep, end: Math.ceil(end / rowsPerStep) * rowsPerStep };
}

/** A row to render, or a gap in place of `count` rows. `at` is the index of the first row. */
export interface RowOrGap {
	readonly at: number;
	readonly count: number;
	readonly isGap: boolean;
}

/**
 * Returns the rows to render and the gaps between them. A short list is rendered in full. In a long list, a row is
 * rendered if it is in the range or `isPinned` returns true for it.
 */
export function planRows(total: number, { first, end }: Range, isPinned: (at: number) => boolean): readonly RowOrGap[] {
	const parts: RowOrGap[] = [];
	let gapFrom = 0;

	for (let at = 0; at < total; at++) {
		const isOutOfRange = total > fullRenderMax && (at < first || at >= end);
		if (isOutOfRange && !isPinned(at)) continue;

		if (at > gapFrom) parts.push({ at: gapFrom, count: at - gapFrom, isGap: true });
		parts.push({ at, count: 1, isGap: false });
		gapFrom = at + 1;
	}

	if (total > gapFrom) parts.push({ at: gapFrom, count: total - gapFrom, isGap: true });
	return parts;
}
