const segmenter = new Intl.Segmenter();
/** The segmenter copies its text, and a line can be a whole value. So it gets only this much on each side. */
const reach = 64;

/** Returns the next or previous boundary between visible characters. The build gives this function to CodeMirror. */
export function findClusterBreak(text: string, at: number, isForward = true): number {
	const start = Math.max(0, at - reach);
	const found = segmenter.segment(text.slice(start, at + reach)).containing(at - start - (isForward ? 0 : 1));
	return found === undefined ? at : start + found.index + (isForward ? found.segment.length : 0);
}
