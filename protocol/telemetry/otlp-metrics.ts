import { histogramLimits, type Labels, type MetricFamily, type MetricPoint } from "../../lib/metrics/index.ts";
import type { Resource } from "./resource.ts";

const units = { seconds: "s", milliseconds: "ms", bytes: "By" } as const;
/** `AGGREGATION_TEMPORALITY_CUMULATIVE`: values are totals since the start. */
const cumulative = 2;
const quantiles = [0.5, 0.9, 0.99] as const;

/** Converts metrics to OTLP's JSON form. Times are in milliseconds since the Unix epoch. */
export function otlpMetrics(
	families: readonly MetricFamily[],
	{ resource, startMs, nowMs }: { readonly resource: Resource; readonly startMs: number; readonly nowMs: number },
): object {
	const times = { startTimeUnixNano: toNanosecondString(startMs), timeUnixNano: toNanosecondString(nowMs) };
	const metrics = families.map((family) => ({
		name: family.path ?? family.name,
		description: family.help,
		unit: family.unit === undefined ? "" : units[family.unit],
		...metricData(
			family,
			family.points.map((point) => ({ ...times, attributes: toAttributes(point.labels), ...pointValue(point) })),
		),
	}));

	return {
		resourceMetrics: [
			{ resource: { attributes: toAttributes(resource) }, scopeMetrics: [{ scope: { name: "disco" }, metrics }] },
		],
	};
}

function metricData({ type }: MetricFamily, dataPoints: readonly object[]): object {
	switch (type) {
		case "gauge":
			return { gauge: { dataPoints } };
		case "counter":
			return { sum: { dataPoints, aggregationTemporality: cumulative, isMonotonic: true } };
		case "summary":
			return { summary: { dataPoints } };
		case "histogram":
			return { histogram: { dataPoints, aggregationTemporality: cumulative } };
	}
}

function pointValue({ value }: MetricPoint): object {
	if (typeof value === "number") return { asDouble: value };

	const { count, sum, recent, buckets } = value;
	const common = { count: String(count), sum };
	if (buckets !== undefined) {
		// Each of our buckets includes the counts of all lower buckets, but OTLP's do not, so subtract the previous bucket.
		const counts = [...buckets, count].map((total, at) => String(total - (buckets[at - 1] ?? 0)));
		return { ...common, bucketCounts: counts, explicitBounds: histogramLimits };
	}

	const sorted = [...recent].sort((a, b) => a - b);
	const valueAt = (quantile: number) => sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * quantile))] ?? 0;
	return { ...common, quantileValues: quantiles.map((quantile) => ({ quantile, value: valueAt(quantile) })) };
}

export function toAttributes(labels: Labels): readonly object[] {
	return Object.entries(labels).map(([key, value]) => ({ key, value: { stringValue: value } }));
}

/**
 * Converts a time to OTLP's nanosecond string. It uses a BigInt to keep the microseconds, which would be lost in a
 * JavaScript number of nanoseconds.
 */
export function toNanosecondString(ms: number): string {
	return `${BigInt(Math.round(ms * 1000)) * 1000n}`;
}
