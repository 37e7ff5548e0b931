import { tryParseDurationMs } from "../duration.ts";

/** How long to wait for changes to settle: at least `minMs` after each change, and at most `maxMs` in total. */
export interface WaitRange {
	readonly minMs: number;
	readonly maxMs: number;
}

/** Parses `MIN` or `MIN:MAX`, such as `5s:20s`. MAX defaults to 4 times MIN. Returns undefined for anything else. */
export function tryParseWait(text: string): WaitRange | undefined {
	const [minText = "", maxText, extra] = text.split(":");
	const minMs = tryParseDurationMs(minText.trim());
	if (minMs === undefined || minMs < 0 || extra !== undefined) return undefined;

	const maxMs = maxText === undefined ? 4 * minMs : tryParseDurationMs(maxText.trim());
	return maxMs === undefined || maxMs < minMs ? undefined : { minMs, maxMs };
}
