import type { Table } from "./table.ts";

export interface Headline {
	readonly label: string;
	readonly peer: string;
	/** The table and the row of the benchmarks that have the figures. */
	readonly source: readonly [table: string, row: string];
	/** The heading of the peer's column, if that does not follow disco's. */
	readonly peerColumn?: string;
}

/** The figures by which a user would choose, including those that speak against disco. */
const headlines: readonly Headline[] = [
	{
		label: "time until one more replica gets requests",
		peer: "Consul and consul-template",
		source: ["From Docker to HAProxy", "one more instance: until HAProxy serves it"],
	},
	{
		label: "failed requests if one of three replicas returns 500",
		peer: "Traefik with passive checks",
		source: ["One bad replica", "returns 500"],
		peerColumn: "traefik-tuned",
	},
	{
		label: "requests while a version that fails every POST is deployed",
		peer: "Compose",
		source: ["Deployments", "a version that passes its probe, and returns 500 for every POST"],
	},
	{ label: "GET requests over HTTPS", peer: "Traefik", source: ["Routes", "GET over HTTPS"] },
	{ label: "POST requests", peer: "Traefik", source: ["Routes", "POST"] },
	{
		label: "share of a core while idle",
		peer: "Traefik",
		source: ["An idle machine", "share of a core, in the balancer's container: 10 routes"],
	},
	{
		label: "memory with ten routes",
		peer: "Traefik",
		source: ["An idle machine", "memory (PSS) of the balancer's container: 10 routes"],
	},
];

const rangePattern = / \([\d,.]+-[\d,.]+\)$/;

/** Returns the README's table, which repeats rows of the other tables without their ranges. */
export function headlineTable(tables: readonly Table[]): Table {
	const rows = headlines.map(({ label, peer, source, peerColumn }) => {
		const [ours, theirs, verdict] = headlineCells(tables, source, peerColumn);
		return [label, ours, `${theirs} (${peer})`, verdict];
	});
	return { name: "Headlines", head: ["", "disco", "peer", "disco is"], rows };
}

/** Returns disco's figure and the peer's without their ranges, and how they compare. */
export function headlineCells(
	tables: readonly Table[],
	[tableName, rowLabel]: Headline["source"],
	peerColumn: string | undefined,
): readonly [ours: string, theirs: string, comparison: string] {
	const { head = [], rows = [] } = tables.find(({ name }) => name === tableName) ?? {};
	const row = rows.find(([first]) => first === rowLabel) ?? [];
	const [ours, theirs] = [row[1], row[peerColumn === undefined ? 2 : head.indexOf(peerColumn)]];
	if (ours === undefined || theirs === undefined)
		throw new Error(`the table "${tableName}" has no figures for "${rowLabel}"`);

	const comparison = judgeHeadline(ours, theirs, row[head.indexOf("disco is")]);
	return [ours.replace(rangePattern, ""), theirs.replace(rangePattern, ""), comparison];
}

/** Repeats the verdict of the benchmarks. Their tables without a verdict have shares of failed requests. */
export function judgeHeadline(disco: string, peer: string, verdict: string | undefined): string {
	if (verdict !== undefined) return verdict;

	const difference = failedShare(disco) - failedShare(peer);
	if (difference === 0) return "equal";
	return difference < 0 ? "better" : "worse";
}

const toNumber = (text: string) => Number.parseFloat(text.replaceAll(",", ""));

/** Reads `0.8 %` or `15 of 420 failed`. */
function failedShare(cell: string): number {
	const [failed = "", total = "100"] = cell.split(" of ");
	return toNumber(failed) / toNumber(total);
}
