/**
 * A measurement of a program at one point in time. Samples from different lives (processes) are not compared with each
 * other.
 */
export interface Sample {
	readonly atMs: number;
	readonly life: number;
	readonly value: number;
}

export interface Growth {
	/** The change per hour. */
	readonly perHour: number;
	/** Longest time for which one process was observed. */
	readonly observedMs: number;
	readonly first: number;
	readonly last: number;
}

const hourMs = 3_600_000;

/**
 * Fits one slope to all lives of a program by least squares, with a separate intercept for each life. Samples within
 * `settlingMs` of the start of a life are ignored, because caches are filling and code is being compiled. Returns
 * undefined if too few are left.
 */
export function estimateGrowth(samples: readonly Sample[], settlingMs: number): Growth | undefined {
	const lives = new Map<number, Sample[]>();
	const begins = new Map<number, number>();

	for (const sample of samples) {
		const beganMs = begins.get(sample.life) ?? sample.atMs;
		begins.set(sample.life, beganMs);
		if (sample.atMs - beganMs < settlingMs) continue;
		const life = lives.get(sample.life);
		if (life === undefined) lives.set(sample.life, [sample]);
		else life.push(sample);
	}

	let [covariance, variance, observedMs] = [0, 0, 0];
	for (const life of lives.values()) {
		const [meanMs, mean] = [average(life.map(({ atMs }) => atMs)), average(life.map(({ value }) => value))];
		for (const { atMs, value } of life) {
			covariance += (atMs - meanMs) * (value - mean);
			variance += (atMs - meanMs) ** 2;
		}
		observedMs = Math.max(observedMs, (life.at(-1)?.atMs ?? 0) - (life[0]?.atMs ?? 0));
	}

	const kept = [...lives.values()].flat();
	const [first, last] = [kept[0], kept.at(-1)];
	if (first === undefined || last === undefined || variance === 0) return undefined;

	return { perHour: (covariance / variance) * hourMs, observedMs, first: first.value, last: last.value };
}

const average = (values: readonly number[]) => values.reduce((sum, value) => sum + value, 0) / values.length;

/**
 * The allowed growth: an amount per hour, plus a one-time amount, because short runs see noise and caches filling up.
 */
export interface Allowance {
	readonly once: number;
	readonly perHour: number;
}

/** Returns the highest slope that is allowed after observing for this long. */
export function limitPerHour({ once, perHour }: Allowance, observedMs: number): number {
	return perHour + once / (observedMs / hourMs);
}
