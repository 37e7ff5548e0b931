/** Counters, samples and gauges of a program, and the formats in which they are published. */
export type {
	Distribution,
	Labels,
	MetricDescription,
	MetricFamily,
	MetricPoint,
	MetricTable,
	Readings,
} from "./family.ts";
export { buildMetricFamilies, histogramLimits } from "./family.ts";
export type { Aggregate, Gauge, Metrics, MetricsReport } from "./metrics.ts";
export { buildZeroFamilies, createMetrics, prometheusName, reportToFamilies } from "./metrics.ts";
export { processMetrics, processReadings } from "./process-metrics.ts";
export { contentTypes, formatMetrics, parseMetricsFormat, type TextFormat } from "./text-formats.ts";
