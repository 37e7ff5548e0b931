/** A number of requests, and how many of them had some symptom. */
export interface Share {
	readonly hits: number;
	readonly total: number;
}

/**
 * Returns the probability that exactly this many of all hits fall into the first group by chance alone. This is the
 * first term of Fisher's exact test, and is close to the full result if the groups differ a lot.
 */
export function chanceOfSplit(own: Share, others: Share): number {
	const thisSplit = logChoose(own.total, own.hits) + logChoose(others.total, others.hits);
	const allSplits = logChoose(own.total + others.total, own.hits + others.hits);
	return Math.exp(thisSplit - allSplits);
}

function logChoose(n: number, k: number): number {
	return logFactorial(n) - logFactorial(k) - logFactorial(n - k);
}

/** Uses Stirling's series, so that the running time does not depend on the number of requests. */
function logFactorial(n: number): number {
	return n <= 1 ? 0 : n * Math.log(n) - n + Math.log(2 * Math.PI * n) / 2 + 1 / (12 * n);
}
