// Judges how much programs grow for each event.

/** A value may grow by `once` in any run, because it is noisy, and by `perEvent` for each event. */
const allowances = {
	"heap bytes": { once: 600_000, perEvent: 200 },
	"resident bytes": { once: 30_000_000, perEvent: 2_000 },
	// Pools keep a changing number of idle connections.
	descriptors: { once: 16, perEvent: 0 },
	processes: { once: 3, perEvent: 0 },
	files: { once: 4, perEvent: 0 },
} as const;

/** The name of a series of values, such as `agent: descriptors`. */
export type Series = `${string}: ${keyof typeof allowances}`;

export interface Reading {
	/** The number of events so far. */
	readonly events: number;
	readonly values: Readonly<Record<Series, number>>;
}

export interface Finding {
	readonly series: Series;
	readonly result: "level" | "grows" | "not measured";
	readonly text: string;
}

const readingsMin = 4;

export function judgeGrowth(series: Series, readings: readonly Reading[]): Finding {
	const points = readings.map(({ events, values }) => ({ events, value: values[series] ?? Number.NaN }));
	if (points.length < readingsMin || points.some(({ value }) => Number.isNaN(value)))
		return { series, result: "not measured", text: `${series} was not measured` };

	// The median of the slopes between all pairs ignores a single reading during a reload.
	const slopes = points.flatMap((from, at) =>
		points.slice(at + 1).map((to) => (to.value - from.value) / (to.events - from.events)),
	);
	const slope = slopes.sort((a, b) => a - b)[Math.floor(slopes.length / 2)] ?? 0;

	const counts = points.map(({ events }) => events);
	const { once, perEvent } = allowances[series.split(": ")[1] as keyof typeof allowances];
	const limit = perEvent + once / (Math.max(...counts) - Math.min(...counts));

	const values = points.map(({ value }) => value).join(" ");
	const text = `${series} ${slope.toFixed(2)} for each event (limit ${limit.toFixed(2)}): ${values}`;
	return { series, result: slope <= limit ? "level" : "grows", text };
}
