import { histogramLimits, type Labels, type MetricFamily, type MetricPoint } from "./family.ts";

const quantiles = [0.5, 0.9, 0.99] as const;

export type TextFormat = "prometheus" | "openmetrics";

export const contentTypes: Readonly<Record<TextFormat, string>> = {
	prometheus: "text/plain; version=0.0.4; charset=utf-8",
	openmetrics: "application/openmetrics-text; version=1.0.0; charset=utf-8",
};

/**
 * Returns the format that a query string requests: OpenMetrics for `format=openmetrics`, and otherwise Prometheus' own.
 */
export function parseMetricsFormat(query: string | undefined): TextFormat {
	return new URLSearchParams(query).get("format") === "openmetrics" ? "openmetrics" : "prometheus";
}

/**
 * Formats metrics in Prometheus' text format (version 0.0.4), or in OpenMetrics 1.0. OpenMetrics requires counter names
 * to end with `_total`; Prometheus' format leaves names unchanged.
 */
export function formatMetrics(families: readonly MetricFamily[], format: TextFormat = "prometheus"): string {
	const isOpenMetrics = format === "openmetrics";
	const sortedFamilies = [...families].sort((a, b) => (a.name < b.name ? -1 : 1));
	const blocks = sortedFamilies.map((family) => formatFamily(family, isOpenMetrics));
	return blocks.join("") + (isOpenMetrics ? "# EOF\n" : "");
}

/** Formats one metric: its header lines, followed by the values for each set of labels. */
function formatFamily(family: MetricFamily, isOpenMetrics: boolean): string {
	const needsTotalSuffix = isOpenMetrics && family.type === "counter";
	const familyName = needsTotalSuffix ? family.name.replace(/_total$/, "") : family.name;
	const sampleName = needsTotalSuffix ? `${familyName}_total` : familyName;

	// OpenMetrics allows a UNIT line only if the name ends with the unit.
	const declaresUnit = isOpenMetrics && family.unit !== undefined && familyName.endsWith(`_${family.unit}`);
	const unitLine = declaresUnit ? `# UNIT ${familyName} ${family.unit}\n` : "";

	const lines = family.points.flatMap((point) => formatPointLines(sampleName, point));
	const help = family.help.replace(/[\\\n]/g, escapeCharacter);
	return `# HELP ${familyName} ${help}\n# TYPE ${familyName} ${family.type}\n${unitLine}${lines.join("\n")}\n`;
}

function formatPointLines(name: string, { labels, value }: MetricPoint): readonly string[] {
	if (typeof value === "number") return [`${name}${formatLabels(labels)} ${value}`];

	const { count, sum, recent, buckets } = value;
	const totalLines = [`${name}_sum${formatLabels(labels)} ${sum}`, `${name}_count${formatLabels(labels)} ${count}`];
	if (buckets === undefined) return [...formatQuantileLines(name, labels, recent), ...totalLines];

	return [
		...histogramLimits.map(
			(limit, at) => `${name}_bucket${formatLabels({ ...labels, le: String(limit) })} ${buckets[at]}`,
		),
		`${name}_bucket${formatLabels({ ...labels, le: "+Inf" })} ${count}`,
		...totalLines,
	];
}

function formatQuantileLines(name: string, labels: Labels, recent: readonly number[]): readonly string[] {
	const sorted = [...recent].sort((a, b) => a - b);
	return quantiles.map((quantile) => {
		const value = sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * quantile))] ?? Number.NaN;
		return `${name}${formatLabels({ ...labels, quantile: String(quantile) })} ${value}`;
	});
}

function formatLabels(labels: Labels): string {
	const pairs = Object.entries(labels).map(
		([name, value]) => `${name.replace(/[^a-zA-Z0-9_]/g, "_")}="${value.replace(/[\\"\n]/g, escapeCharacter)}"`,
	);
	return pairs.length === 0 ? "" : `{${pairs.join(",")}}`;
}

function escapeCharacter(character: string): string {
	return character === "\n" ? "\\n" : `\\${character}`;
}
