import { hostname } from "node:os";
import type { Aggregate, Gauge, Metrics, MetricsReport } from "../../lib/metrics/index.ts";
import type { TelemetryConfig } from "../config/index.ts";
import { metricFilter } from "./agent-gauges.ts";

/** Writes the metrics on every SIGUSR1, as Consul does. Returns a function that removes the signal handler. */
export function dumpOnSignal(
	metrics: Pick<Metrics, "report">,
	telemetry: TelemetryConfig,
	write: (text: string) => void,
): () => void {
	const names = {
		prefix: telemetry.metricsPrefix,
		gaugeHost: telemetry.disableHostname ? "" : hostname(),
		isShown: metricFilter(telemetry.filter),
	};

	const dump = () => write(formatDump(metrics.report(), names));
	process.on("SIGUSR1", dump);
	return () => void process.off("SIGUSR1", dump);
}

/** Returns one line for each gauge (`[G]`), counter (`[C]`) and sample (`[S]`), in Consul's format. */
export function formatDump(
	{ intervalStartMs, gauges, counters, samples }: Omit<MetricsReport, "totals" | "table" | "intervalSeconds">,
	names: { readonly prefix: string; readonly gaugeHost: string; readonly isShown: (name: string) => boolean },
): string {
	const { prefix, gaugeHost, isShown } = names;
	const time = `${new Date(intervalStartMs).toISOString().slice(0, 19).replace("T", " ")} +0000 UTC`;

	const formatLine = (kind: string, host: string, { name, labels }: Gauge | Aggregate, value: string) => {
		if (!isShown(`${prefix}.${name}`)) return "";
		const labelValues = Object.values(labels).map((each) => each.replaceAll(/[\s:]/g, "_"));
		const fullName = [prefix, host, name, ...labelValues].filter((each) => each !== "").join(".");
		return `[${time}][${kind}] '${fullName}': ${value}\n`;
	};

	return [
		...gauges.map((each) => formatLine("G", gaugeHost, each, each.value.toFixed(3))),
		...counters.map((each) => formatLine("C", "", each, formatAggregate(each))),
		...samples.map((each) => formatLine("S", "", each, formatAggregate(each))),
	].join("");
}

function formatAggregate({ count, sum, min, max, sumSquares }: Aggregate): string {
	if (count === 0) return "Count: 0";
	const spread =
		min === max ? {} : { Min: min, Mean: sum / count, Max: max, Stddev: standardDeviation(count, sum, sumSquares) };
	const figures = Object.entries({ ...spread, Sum: sum }).map(([name, value]) => `${name}: ${value.toFixed(3)}`);
	return `Count: ${count} ${figures.join(" ")}`;
}

function standardDeviation(count: number, sum: number, sumSquares: number): number {
	return Math.sqrt(Math.max(0, (count * sumSquares - sum * sum) / (count * (count - 1))));
}
