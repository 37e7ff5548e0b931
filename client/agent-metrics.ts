interface Metric {
	readonly Name: string;
	readonly Labels: Readonly<Record<string, string>>;
}

/** Statistics about the values that were recorded during one interval. */
export interface SampledMetric extends Metric {
	readonly Count: number;
	/** Sum per second. */
	readonly Rate: number;
	readonly Sum: number;
	readonly Min: number;
	readonly Max: number;
	readonly Mean: number;
	readonly Stddev: number;
}

/** `/v1/agent/metrics`: the metrics for one ten-second interval. */
export interface AgentMetrics {
	/** Start of the interval. */
	readonly Timestamp: string;
	readonly Gauges: readonly (Metric & { readonly Value: number })[];
	readonly Points: readonly { readonly Name: string; readonly Points: readonly number[] }[] | null;
	readonly Counters: readonly SampledMetric[];
	readonly Samples: readonly SampledMetric[];
}
