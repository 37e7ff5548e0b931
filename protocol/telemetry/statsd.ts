import type { Distribution, Labels, MetricFamily } from "../../lib/metrics/index.ts";
import type { StatsdDestination } from "./destinations.ts";

/** Packets up to this size are not fragmented on any common network. */
const packetBytesMax = 1_400;
/**
 * Maximum number of timer values per series in one push. If more were measured, only the latest ones are sent, with a
 * sample rate.
 */
const valuesMax = 100;

/**
 * Returns a function that encodes the current metrics as StatsD or DogStatsD packets. Counters carry the increase since
 * the last call, and distributions carry the values measured since then. Plain StatsD has no labels, so label values
 * become part of the name, as in Consul.
 */
export function createStatsdEncoder({ kind, tags, gaugeHost = "" }: Omit<StatsdDestination, "host" | "port">) {
	const isDogStatsd = kind === "dogstatsd";
	const previousTotals = new Map<string, number>();

	/** Returns how much a total has grown since the last call, and remembers the new total. */
	function takeIncrease(key: string, total: number): number {
		const before = previousTotals.get(key) ?? 0;
		previousTotals.set(key, total);
		return total - before;
	}

	function formatName(family: MetricFamily, labels: Labels): string {
		const path = family.path ?? family.name;
		if (isDogStatsd) return sanitizeName(path);

		// As in Consul, the host name goes after the first part of a gauge's name, for example
		// `consul.HOST.runtime.alloc_bytes`.
		const includesHost = gaugeHost !== "" && family.type === "gauge" && family.path !== undefined;
		const baseName = includesHost ? path.replace(".", `.${gaugeHost}.`) : path;
		return sanitizeName([baseName, ...Object.values(labels)].join("."));
	}

	/** Returns DogStatsD's `|#tag,label:value` suffix. It is empty for plain StatsD, and if there are no tags. */
	function formatTagSuffix(labels: Labels): string {
		if (!isDogStatsd) return "";

		const labelTags = Object.entries(labels).map(([label, text]) => `${label}:${text}`);
		const allTags = [...tags, ...labelTags];
		return allTags.length === 0 ? "" : `|#${allTags.map(sanitizeTag).join(",")}`;
	}

	function formatSeries(family: MetricFamily, labels: Labels, value: number | Distribution): readonly string[] {
		const name = formatName(family, labels);
		const suffix = formatTagSuffix(labels);
		const key = `${name}${suffix}`;

		if (typeof value !== "number")
			return formatTimerLines({ name, suffix, family }, value, takeIncrease(key, value.count));
		if (family.type === "counter") {
			const added = takeIncrease(key, value);
			return added > 0 ? [`${name}:${formatNumber(added)}|c${suffix}`] : [];
		}

		// Plain StatsD treats a negative number as a change to the gauge rather than as its value, so reset the gauge to 0
		// first.
		const reset = value < 0 && !isDogStatsd ? [`${name}:0|g`] : [];
		return [...reset, `${name}:${formatNumber(value)}|g${suffix}`];
	}

	return (families: readonly MetricFamily[]): readonly string[] =>
		packLines(
			families.flatMap((family) => family.points.flatMap(({ labels, value }) => formatSeries(family, labels, value))),
		);
}

/** Replaces the characters that separate the fields of a StatsD line. */
function sanitizeName(name: string): string {
	return name.replaceAll(/[:|@#\s]/g, "_");
}

/** Replaces the characters that would end a DogStatsD tag. */
function sanitizeTag(tag: string): string {
	return tag.replaceAll(/[,|\s]/g, "_");
}

/** Formats the `added` values that were measured since the last push as StatsD timers, in milliseconds. */
function formatTimerLines(
	{ name, suffix, family }: { readonly name: string; readonly suffix: string; readonly family: MetricFamily },
	{ recent }: Distribution,
	added: number,
): readonly string[] {
	const count = Math.min(added, recent.length, valuesMax);
	if (count <= 0) return [];

	const rate = count < added ? `|@${formatNumber(count / added)}` : "";
	const factor = family.unit === "seconds" ? 1000 : 1;
	return recent.slice(-count).map((value) => `${name}:${formatNumber(value * factor)}|ms${rate}${suffix}`);
}

/** Formats a number without an exponent. */
function formatNumber(value: number): string {
	return Number.isInteger(value) && Math.abs(value) < 1e21 ? String(value) : value.toFixed(6);
}

/** Joins lines into as few packets as possible, keeping their order. */
function packLines(lines: readonly string[]): readonly string[] {
	const fullPackets: string[] = [];
	let packet = "";

	for (const line of lines) {
		if (packet !== "" && Buffer.byteLength(packet) + Buffer.byteLength(line) + 1 > packetBytesMax) {
			fullPackets.push(packet);
			packet = "";
		}
		packet += packet === "" ? line : `\n${line}`;
	}

	return packet === "" ? fullPackets : [...fullPackets, packet];
}
