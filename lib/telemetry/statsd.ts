import type { Distribution, Labels, MetricFamily } from "../metrics/index.ts";
import type { StatsdDestination } from "./destinations.ts";

/** Packets of this size reach their destination in one piece in every usual network. */
const packetBytesMax = 1_400;
/** Maximum number of values of one series in a push. Further ones are represented by these. */
const valuesMax = 100;

/**
 * Returns a function that makes packets for StatsD or DogStatsD from the current metrics. Counters contain what was added since the last call,
 * and distributions the values that were measured since then. Plain StatsD has no labels, so their values become parts of the name, as in Consul.
 */
export function createStatsdEncoder({ kind, tags, gaugeHost = "" }: Omit<StatsdDestination, "host" | "port">) {
	const isDog = kind === "dogstatsd";
	const sent = new Map<string, number>();

	/** Returns by how much a total has grown since the last call. */
	function growth(key: string, total: number): number {
		const before = sent.get(key) ?? 0;
		sent.set(key, total);
		return total - before;
	}

	function linesOf(family: MetricFamily, labels: Labels, value: number | Distribution): readonly string[] {
		const isNamed = !isDog && gaugeHost !== "" && family.type === "gauge" && family.path !== undefined;
		const path = family.path ?? family.name;
		const plain = isNamed ? path.replace(".", `.${gaugeHost}.`) : path;
		const values = Object.values(labels);
		const name = (isDog ? plain : [plain, ...values].join(".")).replaceAll(/[:|@#\s]/g, "_");
		const all = isDog ? [...tags, ...Object.entries(labels).map(([label, text]) => `${label}:${text}`)] : [];
		const suffix = all.length === 0 ? "" : `|#${all.map((tag) => tag.replaceAll(/[,|\s]/g, "_")).join(",")}`;
		const key = `${name}${suffix}`;
		if (typeof value !== "number") return timerLines({ name, suffix, family }, value, growth(key, value.count));
		if (family.type === "counter") {
			const added = growth(key, value);
			return added > 0 ? [`${name}:${number(added)}|c${suffix}`] : [];
		}
		// StatsD adds a number with a sign to the gauge.
		const reset = value < 0 && !isDog ? [`${name}:0|g`] : [];
		return [...reset, `${name}:${number(value)}|g${suffix}`];
	}

	return (families: readonly MetricFamily[]): readonly string[] =>
		packets(families.flatMap((family) => family.points.flatMap(({ labels, value }) => linesOf(family, labels, value))));
}

function timerLines(
	{ name, suffix, family }: { readonly name: string; readonly suffix: string; readonly family: MetricFamily },
	{ recent }: Distribution,
	added: number,
): readonly string[] {
	const count = Math.min(added, recent.length, valuesMax);
	if (count <= 0) return [];
	const rate = count < added ? `|@${number(count / added)}` : "";
	const factor = family.unit === "seconds" ? 1000 : 1;
	return recent.slice(-count).map((value) => `${name}:${number(value * factor)}|ms${rate}${suffix}`);
}

/** Returns a number without an exponent. */
function number(value: number): string {
	return Number.isInteger(value) && Math.abs(value) < 1e21 ? String(value) : value.toFixed(6);
}

function packets(lines: readonly string[]): readonly string[] {
	const full: string[] = [];
	let packet = "";
	for (const line of lines) {
		if (packet !== "" && Buffer.byteLength(packet) + Buffer.byteLength(line) + 1 > packetBytesMax) {
			full.push(packet);
			packet = "";
		}
		packet += packet === "" ? line : `\n${line}`;
	}
	return packet === "" ? full : [...full, packet];
}
