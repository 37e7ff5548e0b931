import type { Clock } from "../env/index.ts";
import {
	histogramLimits,
	type Labels,
	type MetricDescription,
	type MetricFamily,
	type MetricPoint,
	type MetricTable,
} from "./family.ts";

/** Length of the intervals over which samples are summed, as in Consul's in-memory sink. */
const intervalMs = 10_000;
/** Maximum number of series. Additional series are dropped, so that a mistake with labels cannot exhaust the memory. */
const seriesMax = 2_000;
/** Number of recent samples of a series from which quantiles are computed. */
const recentMax = 512;

/** The statistics of one series, either for one interval or since the program started. */
export interface Aggregate {
	readonly name: string;
	readonly labels: Labels;
	readonly count: number;
	readonly sum: number;
	readonly min: number;
	readonly max: number;
	/** Sum of the squared values. */
	readonly sumSquares: number;
}

export interface Gauge {
	readonly name: string;
	readonly labels: Labels;
	readonly value: number;
}

/** All metrics at one moment. */
export interface MetricsReport {
	/** Start of the interval that `counters` and `samples` cover, in milliseconds since the Unix epoch. */
	readonly intervalStartMs: number;
	readonly intervalSeconds: number;
	readonly gauges: readonly Gauge[];
	readonly counters: readonly Aggregate[];
	readonly samples: readonly Aggregate[];
	/** The same statistics since the program started. Samples also include their most recent values, oldest first. */
	readonly totals: {
		readonly counters: readonly Aggregate[];
		readonly samples: readonly (Aggregate & {
			readonly recent: readonly number[];
			readonly buckets?: readonly number[];
		})[];
	};
	readonly table: MetricTable;
}

/** Records metrics. All methods are cheap and never fail. `Name` is the union of the names in the metric table. */
export interface Metrics<Name extends string = string> {
	/** Adds `by` to a counter. */
	count(name: Name, by?: number, labels?: Labels): void;
	/** Records one measured value, in the unit that the metric's description specifies (default: milliseconds). */
	sample(name: Name, value: number, labels?: Labels): void;
	/**
	 * Returns a function that works like `sample`. Use it in code that runs often, because the series is looked up only
	 * once.
	 */
	sampler(name: Name, labels?: Labels): (value: number) => void;
	/**
	 * Registers a function that returns the current value each time the metrics are read. Values that are not finite are
	 * left out.
	 */
	gauge(name: Name, read: () => number, labels?: Labels): void;
	report(): MetricsReport;
}

class Accumulator {
	count = 0;
	sum = 0;
	min = 0;
	max = 0;
	sumSquares = 0;

	add(value: number): void {
		this.min = this.count === 0 ? value : Math.min(this.min, value);
		this.max = this.count === 0 ? value : Math.max(this.max, value);
		this.count++;
		this.sum += value;
		this.sumSquares += value * value;
	}
}

/** The recorded values of one metric with one set of labels. */
interface Series {
	readonly kind: "counter" | "sample";
	readonly name: string;
	readonly labels: Labels;
	readonly total: Accumulator;
	/** The index of the interval that `current` belongs to, counted from the Unix epoch. */
	interval: number;
	current: Accumulator;
	/** The statistics of the interval just before `current`; undefined if the series was not touched in that interval. */
	previous: Accumulator | undefined;
	/** A ring buffer of the latest samples, and the position in it that the next sample overwrites. */
	readonly recent: number[];
	nextRecent: number;
	/**
	 * For each of `histogramLimits`, the number of values that are less than or equal to it. Present only for a
	 * histogram.
	 */
	readonly buckets: number[] | undefined;
}

/** Creates an empty registry. `table` describes its metrics; any other metric is published without a description. */
export function createMetrics<Table extends MetricTable = MetricTable>(
	clock: Clock,
	table?: Table,
): Metrics<keyof Table & string> {
	const descriptions: MetricTable = table ?? {};
	const series = new Map<string, Series>();
	const gauges = new Map<string, { readonly name: string; readonly labels: Labels; readonly read: () => number }>();
	const startInterval = currentInterval();

	function currentInterval(): number {
		return Math.floor(clock.nowMs() / intervalMs);
	}

	function findOrCreateSeries(kind: Series["kind"], name: string, labels: Labels): Series | undefined {
		const key = seriesKey(name, labels);
		const known = series.get(key);
		if (known !== undefined) return known;
		if (series.size >= seriesMax) return undefined;

		const created: Series = {
			kind,
			name,
			labels,
			total: new Accumulator(),
			interval: currentInterval(),
			current: new Accumulator(),
			previous: undefined,
			recent: [],
			nextRecent: 0,
			buckets: descriptions[name]?.type === "histogram" ? histogramLimits.map(() => 0) : undefined,
		};
		series.set(key, created);
		return created;
	}

	function advanceInterval(each: Series, interval: number): void {
		if (each.interval === interval) return;
		each.previous = each.interval === interval - 1 ? each.current : undefined;
		each.current = new Accumulator();
		each.interval = interval;
	}

	function add(target: Series | undefined, value: number): void {
		if (target === undefined || !Number.isFinite(value)) return;

		advanceInterval(target, currentInterval());
		target.current.add(value);
		target.total.add(value);
		if (target.kind === "counter") return;

		target.recent[target.nextRecent] = value;
		target.nextRecent = (target.nextRecent + 1) % recentMax;

		const { buckets } = target;
		if (buckets === undefined) return;
		for (const [at, limit] of histogramLimits.entries()) if (value <= limit) buckets[at] = (buckets[at] ?? 0) + 1;
	}

	return {
		count: (name, by = 1, labels = noLabels) => add(findOrCreateSeries("counter", name, labels), by),
		sample: (name, value, labels = noLabels) => add(findOrCreateSeries("sample", name, labels), value),
		sampler(name, labels = noLabels) {
			const series = findOrCreateSeries("sample", name, labels);
			return (value) => add(series, value);
		},
		gauge(name, read, labels = noLabels) {
			if (gauges.size < seriesMax) gauges.set(seriesKey(name, labels), { name, labels, read });
		},
		report() {
			const now = currentInterval();
			// Report the last complete interval; during the first interval, report the current one.
			const hasCompleteInterval = now > startInterval;

			const sortedSeries = [...series.values()].sort(compareSeries);
			const collectAggregates = (kind: Series["kind"], pick: (each: Series) => Accumulator | undefined) =>
				sortedSeries.flatMap((each) => {
					if (each.kind !== kind) return [];
					advanceInterval(each, now);
					const accumulator = pick(each);
					return accumulator === undefined || accumulator.count === 0 ? [] : [toAggregate(each, accumulator)];
				});
			const pickReportedInterval = (each: Series) => (hasCompleteInterval ? each.previous : each.current);

			return {
				intervalStartMs: (hasCompleteInterval ? now - 1 : now) * intervalMs,
				intervalSeconds: intervalMs / 1000,
				gauges: [...gauges.values()]
					.map(({ name, labels, read }) => ({ name, labels, value: read() }))
					.filter(({ value }) => Number.isFinite(value))
					.sort(compareSeries),
				counters: collectAggregates("counter", pickReportedInterval),
				samples: collectAggregates("sample", pickReportedInterval),
				totals: {
					counters: collectAggregates("counter", (each) => each.total),
					samples: sortedSeries.filter(({ kind, total }) => kind === "sample" && total.count > 0).map(toSampleTotals),
				},
				table: descriptions,
			};
		},
	};
}

const noLabels: Labels = Object.freeze({});

function seriesKey(name: string, labels: Labels): string {
	let key = name;
	for (const label in labels) key += `;${label}=${labels[label]}`;
	return key;
}

function compareSeries(a: Pick<Series, "name" | "labels">, b: Pick<Series, "name" | "labels">): number {
	return seriesKey(a.name, a.labels) < seriesKey(b.name, b.labels) ? -1 : 1;
}

/** Returns the statistics of a sampled series since the program started, with its recent values oldest first. */
function toSampleTotals(series: Series): MetricsReport["totals"]["samples"][number] {
	const { total, recent, nextRecent, buckets } = series;
	return {
		...toAggregate(series, total),
		recent: [...recent.slice(nextRecent), ...recent.slice(0, nextRecent)],
		...(buckets === undefined ? {} : { buckets: [...buckets] }),
	};
}

function toAggregate({ name, labels }: Series, { count, sum, min, max, sumSquares }: Accumulator): Aggregate {
	return { name, labels, count, sum, min, max, sumSquares };
}

/**
 * Returns all metrics of a report, with the totals since the start. Names become `<prefix>_<name>` with underscores.
 * Metrics that several of disco's programs share (`disco_...`) get no prefix.
 */
export function reportToFamilies(report: MetricsReport, prefix: string): readonly MetricFamily[] {
	const families = new Map<string, { readonly path: string; description: MetricDescription; points: MetricPoint[] }>();
	const add = (name: string, type: MetricDescription["type"], point: MetricPoint) => {
		const fullName = prometheusName(prefix, name);
		const family = families.get(fullName) ?? {
			description: report.table[name] ?? { type, help: fullName },
			path: name.startsWith("disco_") ? name : `${prefix}.${name}`,
			points: [],
		};
		families.set(fullName, family);
		family.points.push(point);
	};

	for (const { name, labels, value } of report.gauges) add(name, "gauge", { labels, value });
	for (const { name, labels, sum } of report.totals.counters) add(name, "counter", { labels, value: sum });
	for (const { name, labels, ...value } of report.totals.samples) add(name, "summary", { labels, value });

	return [...families].map(([name, { description, path, points }]) => ({ ...description, name, path, points }));
}

/**
 * Returns a family with the value zero for each counter and summary in a report's table that has not been recorded yet.
 * Prometheus needs two values to compute a rate, so without the initial zero, an alert would miss the first event.
 */
export function buildZeroFamilies({ table, gauges, totals }: MetricsReport, prefix: string): readonly MetricFamily[] {
	const used = new Set([...gauges, ...totals.counters, ...totals.samples].map(({ name }) => name));
	return Object.entries(table).flatMap(([name, description]) => {
		if (used.has(name) || (description.type !== "counter" && description.type !== "summary")) return [];

		const value = description.type === "counter" ? 0 : { count: 0, sum: 0, recent: [] };
		return [
			{
				...description,
				name: prometheusName(prefix, name),
				path: `${prefix}.${name}`,
				points: [{ labels: noLabels, value }],
			},
		];
	});
}

/** Returns the name that Prometheus uses for a metric of the agent. */
export function prometheusName(prefix: string, name: string): string {
	return (name.startsWith("disco_") ? name : `${prefix}_${name}`).replace(/[^a-zA-Z0-9_:]/g, "_");
}
