/** A sample of requests: `total` is their number, and `hits` the number that had a symptom, such as an error. */
export interface Proportion {
	readonly hits: number;
	readonly total: number;
}

/**
 * Returns a p-value for the difference between two groups of requests: the probability that exactly this many of all
 * hits would fall into the first group if both groups behaved the same. A small value means that the difference is
 * real. This is only the first term of Fisher's exact test, but is close to the full result if the groups differ a lot.
 */
export function approximatePValue(first: Proportion, second: Proportion): number {
	const thisSplit = logChoose(first.total, first.hits) + logChoose(second.total, second.hits);
	const allSplits = logChoose(first.total + second.total, first.hits + second.hits);
	return Math.exp(thisSplit - allSplits);
}

/** Returns the logarithm of the binomial coefficient "n choose k". */
function logChoose(n: number, k: number): number {
	return logFactorial(n) - logFactorial(k) - logFactorial(n - k);
}

/** Approximates ln(n!) with Stirling's series, so that the running time does not depend on the number of requests. */
function logFactorial(n: number): number {
	return n <= 1 ? 0 : n * Math.log(n) - n + Math.log(2 * Math.PI * n) / 2 + 1 / (12 * n);
}
