import type { Encodable } from "../../../../lib/json/index.ts";
import {
	type Aggregate,
	buildMetricFamilies,
	buildZeroFamilies,
	contentTypes,
	formatMetrics,
	type Labels,
	type MetricsReport,
	processMetrics,
	processReadings,
	reportToFamilies,
	type TextFormat,
} from "../../../../lib/metrics/index.ts";
import type { MetricsOptions } from "../../handler/options.ts";
import { json, plainText, type Reply } from "../../handler/reply.ts";
import type { Route } from "../../handler/route.ts";

/**
 * `/v1/agent/metrics` returns the metrics of the last ten seconds, or the totals in Prometheus or OpenMetrics format.
 */
export function agentMetricsRoutes(options: MetricsOptions): readonly Route[] {
	return [
		{
			path: "/v1/agent/metrics",
			about: {
				GET: {
					summary: "Read the metrics of the last ten seconds, or the totals in Prometheus or OpenMetrics format",
					query: ["format"],
				},
			},
			methods: {
				GET: {
					permission: { resource: "agent", access: "read", of: (_request, { config }) => config.nodeName },
					handle: (request, { config }) => {
						const format = request.query.first("format");
						// Consul ignores all formats except `prometheus`, so `-compat` does too.
						if (format === "prometheus" || (format === "openmetrics" && !config.compat))
							return textReply(options, format);

						// As in Consul, an `Accept` header always selects the older Prometheus format, even if it prefers
						// OpenMetrics, because counters have different names in OpenMetrics.
						return acceptsPrometheus(request.headers.accept ?? "")
							? textReply(options, "prometheus")
							: jsonReply(options);
					},
				},
			},
		},
	];
}

/**
 * Returns whether an `Accept` header requests a Prometheus format. A bare `text/plain` does not count, because many
 * HTTP clients send it.
 */
function acceptsPrometheus(accept: string): boolean {
	return /application\/openmetrics-text|text\/plain[^,]*;\s*version=/i.test(accept);
}

/** Returns the metrics without those that the configuration hides. */
function visibleReport({ metrics, prefix, isShown }: MetricsOptions): MetricsReport {
	const report = metrics.report();
	if (isShown === undefined) return report;

	const visible = <Metric extends { readonly name: string }>(all: readonly Metric[]) =>
		all.filter(({ name }) => isShown(`${prefix}.${name}`));
	return {
		...report,
		gauges: visible(report.gauges),
		counters: visible(report.counters),
		samples: visible(report.samples),
		totals: { counters: visible(report.totals.counters), samples: visible(report.totals.samples) },
	};
}

function textReply(options: MetricsOptions, format: TextFormat): Reply {
	const { prefix, prometheus: isEnabled } = options;
	if (!isEnabled) return plainText(415, "Prometheus is not enabled since its retention time is not positive");

	const report = visibleReport(options);
	// Also list the metrics that have no values yet.
	const unused = buildZeroFamilies(report, prefix).filter(({ path = "" }) => options.isShown?.(path) ?? true);
	const families = [
		...reportToFamilies(report, prefix),
		...unused,
		...buildMetricFamilies(processMetrics, processReadings()),
	];
	const text = formatMetrics(families, format);

	return {
		status: 200,
		headers: {},
		body: {
			kind: "bytes",
			bytes: Buffer.from(text),
			contentType: contentTypes[format],
		},
	};
}

function jsonReply(options: MetricsOptions): Reply {
	const { prefix, gaugeHost } = options;
	const report = visibleReport(options);
	const gaugePrefix = gaugeHost === "" ? prefix : `${prefix}.${gaugeHost}`;

	return json({
		Timestamp: formatTimestamp(report.intervalStartMs),
		Gauges: report.gauges.map(({ name, labels, value }) => ({
			Name: `${gaugePrefix}.${name}`,
			Value: value,
			Labels: labelsJson(labels),
		})),
		Points: [],
		Counters: report.counters.map((aggregate) => aggregateJson(aggregate, prefix, report)),
		Samples: report.samples.map((aggregate) => aggregateJson(aggregate, prefix, report)),
	});
}

/** Formats a time as Go prints it: `2026-11-21 15:52:30 +0000 UTC`. */
function formatTimestamp(ms: number): string {
	return `${new Date(ms).toISOString().slice(0, 19).replace("T", " ")} +0000 UTC`;
}

function aggregateJson(aggregate: Aggregate, prefix: string, { intervalSeconds }: MetricsReport): Encodable {
	const { count, sum, sumSquares } = aggregate;
	// The sample variance, computed from the running sums.
	const variance = count < 2 ? 0 : (count * sumSquares - sum * sum) / (count * (count - 1));

	return {
		Name: `${prefix}.${aggregate.name}`,
		Count: count,
		Rate: sum / intervalSeconds,
		Sum: sum,
		Min: aggregate.min,
		Max: aggregate.max,
		Mean: count === 0 ? 0 : sum / count,
		Stddev: Math.sqrt(Math.max(0, variance)),
		Labels: labelsJson(aggregate.labels),
	};
}

function labelsJson(labels: Labels): Encodable {
	return new Map(Object.entries(labels));
}
