import { type Table, toMarkdown } from "./table.ts";

export const benchmarksPath = "docs/reference/benchmarks.md";

const blockPattern = /(<!-- (.+): begin -->\n)[\s\S]*?(<!-- \2: end -->)/g;

/** The README's figures: the label there, the peer, and the table and the row that have the figures. */
const headlines = [
	[
		"Docker's event until HAProxy serves one more container",
		"Consul and consul-template",
		"From Docker to HAProxy",
		"one more instance: until HAProxy serves it",
	],
	[
		"CPU time of that path for 100 containers",
		"Consul and consul-template",
		"From Docker to HAProxy",
		"100 instances: CPU time",
	],
	[
		"CPU time to render one change among 10,000 instances",
		"consul-template",
		"Templates",
		"one change among 10,000 instances: CPU time",
	],
	["KV reads, with ACLs and 10,000 changing instances", "Consul", "Different requests", "server: GET of another key"],
	[
		"service registrations, in the same test",
		"Consul",
		"Different requests",
		"server: registration that changes a port",
	],
	[
		"first read of a changed service, with ten times the data",
		"Consul",
		"Ten times the data",
		"server: health of a service, first read after a change",
	],
	["proxied HTTPS requests", "Traefik", "Routes", "GET over HTTPS"],
	["proxied requests across two machines, with TLS", "Traefik", "Across machines", "on another machine, with TLS"],
	["start with 500 routes", "Traefik", "Thousands of routes", "500: first start until all respond"],
	["memory with ten routes", "Traefik", "An idle machine", "memory (PSS) of the balancer's container: 10 routes"],
	[
		"share of a core that an idle machine with ten routes uses",
		"Traefik",
		"An idle machine",
		"share of a core, with Docker and the applications: 10 routes",
	],
] as const;

/** Returns the README's table, which repeats rows of the other tables without their ranges. */
export function headlineTable(tables: readonly Table[]): Table {
	const rows = headlines.map(([label, peer, tableName, rowLabel]) => {
		const row = tables.find(({ name }) => name === tableName)?.rows.find(([first]) => first === rowLabel);
		if (row === undefined) throw new Error(`the table "${tableName}" has no row "${rowLabel}"`);

		const [ours, theirs, ratio = ""] = row.slice(1).map((cell) => cell.replace(/ \(.*\)$/, ""));
		return [label, `${ours}`, `${theirs} (${peer})`, ratio];
	});
	return { name: "Headlines", head: ["", "disco", "peer", "disco is"], rows };
}

/** Replaces the text between each pair of markers with its table. Fails unless markers and tables match one to one. */
export function withTables(page: string, tables: readonly Table[]): string {
	const unused = new Map(tables.map((table) => [table.name, table]));
	const text = page.replace(blockPattern, (_block, begin: string, name: string, end: string) => {
		const table = unused.get(name);
		if (table === undefined) throw new Error(`no benchmark has reported the table "${name}"`);

		unused.delete(name);
		return `${begin}\n${toMarkdown(table)}\n${end}`;
	});

	if (unused.size > 0) throw new Error(`the page has no markers for the tables ${[...unused.keys()].join(", ")}`);
	return text;
}

/** Returns the tables between a page's markers. */
export function readTables(page: string): readonly Table[] {
	return [...page.matchAll(blockPattern)].map(([block, , name = ""]) => {
		const lines = block.split("\n").filter((line) => line.startsWith("|"));
		const [head = [], , ...rows] = lines.map((line) => line.slice(2, -2).split(" | "));
		return { name, head, rows };
	});
}
