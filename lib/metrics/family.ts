/** The labels of a metric. Use only a small, bounded set of values, and never a key, an address or a token. */
export type Labels = Readonly<Record<string, string>>;

/** Describes a metric. Each program has a table of these, from which docs/reference/metrics.md is generated. */
export interface MetricDescription {
	/**
	 * A counter only grows, while a gauge can go up and down. A summary reports quantiles of the most recent values. A
	 * histogram counts values in fixed buckets, so that the values of several programs can be added up.
	 */
	readonly type: "counter" | "gauge" | "summary" | "histogram";
	/** Absent if the metric has no unit, because it counts things or indicates a state. */
	readonly unit?: "seconds" | "milliseconds" | "bytes";
	/** One sentence for the programs that read the metrics, and for docs/reference/metrics.md. */
	readonly help: string;
}

/** Maps the names of a program's metrics to their descriptions. */
export type MetricTable = Readonly<Record<string, MetricDescription>>;

/** A set of measured values. */
export interface Distribution {
	readonly count: number;
	readonly sum: number;
	/** The newest values, oldest first. */
	readonly recent: readonly number[];
	/**
	 * For each of `histogramLimits`, the number of values that are less than or equal to it. Present only for a
	 * histogram.
	 */
	readonly buckets?: readonly number[];
}

export interface MetricPoint {
	readonly labels: Labels;
	readonly value: number | Distribution;
}

/** A metric with all its points, independent of the format in which it is published. */
export interface MetricFamily extends MetricDescription {
	/** The name in Prometheus' format. */
	readonly name: string;
	/** The name for formats that allow dots, as Consul writes it: `consul.raft.commitTime` (default: `name`). */
	readonly path?: string;
	readonly points: readonly MetricPoint[];
}

/** Upper limits of the buckets of all histograms, in seconds. */
export const histogramLimits = [
	0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60,
] as const;

/**
 * The current values of the metrics in a table. A plain number means one point without labels. Metrics without points
 * are left out.
 */
export type Readings<Table extends MetricTable> = {
	readonly [Name in keyof Table]: number | readonly MetricPoint[];
};

/** Combines descriptions with current values. */
export function buildMetricFamilies<Table extends MetricTable>(
	table: Table,
	readings: Readings<Table>,
): readonly MetricFamily[] {
	return Object.entries(table).flatMap(([name, description]) => {
		const reading: number | readonly MetricPoint[] = readings[name as keyof Table];
		const points = typeof reading === "number" ? [{ labels: {}, value: reading }] : reading;
		return points.length === 0 ? [] : [{ ...description, name, points }];
	});
}
