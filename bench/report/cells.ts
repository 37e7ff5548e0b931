import { spread } from "../statistics.ts";

/** More is better for rates, and less for all other units. The empty unit is a count. */
export type Unit = "/s" | "/CPU s" | "s" | "ms" | "MB" | "%" | "";

const rates: readonly Unit[] = ["/s", "/CPU s"];

/** Returns the median of the samples, and their range if they differ: `12.3 ms (11.0-14.2)`. */
export function figure(unit: Unit, samples: readonly number[]): string {
	const { median, min, max } = summarize(samples);
	const suffix = unit === "" || rates.includes(unit) ? unit : ` ${unit}`;
	const range = min === max ? "" : ` (${format(min)}-${format(max)})`;
	return `${format(median)}${suffix}${range}`;
}

/**
 * Returns three cells: disco's figure, the peer's, and the ratio of the two medians as they are printed. There is no
 * ratio if a median is below `divisorMin`, which is too small for the clock to measure.
 */
export function comparison(
	unit: Unit,
	disco: readonly number[],
	peer: readonly number[],
	divisorMin = 0,
): [string, string, string] {
	const verdict = ratio(unit, summarize(disco).median, summarize(peer).median, divisorMin);
	return [figure(unit, disco), figure(unit, peer), verdict];
}

function ratio(unit: Unit, disco: number, peer: number, divisorMin: number): string {
	if (disco === peer) return "equal";

	const isBetter = rates.includes(unit) ? disco > peer : disco < peer;
	const verdict = isBetter ? "better" : "worse";
	if (disco === 0 || peer === 0 || Math.min(disco, peer) < divisorMin) return verdict;

	const factor = Math.max(disco, peer) / Math.min(disco, peer);
	const text = factor.toFixed(factor < 10 ? 1 : 0);
	return text === "1.0" ? "equal" : `${text} times ${verdict}`;
}

/** Rounds to three significant digits. Fails for samples that are not a measurement. */
function summarize(samples: readonly number[]): { median: number; min: number; max: number } {
	if (samples.length === 0 || !samples.every((sample) => Number.isFinite(sample) && sample >= 0)) {
		throw new Error(`not a valid measurement: [${samples.join(", ")}]`);
	}

	const { median, min, max } = spread(samples);
	const round = (value: number) => Number(value.toPrecision(3));
	return { median: round(median), min: round(min), max: round(max) };
}

function format(value: number): string {
	return value.toLocaleString("en-US", { maximumSignificantDigits: 3 });
}
