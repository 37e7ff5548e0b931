/**
 * Compares disco with Consul and consul-template. Both programs run on this machine and are measured alternately, so
 * that changes in the machine's speed affect both equally. A slow result never fails the run.
 *
 *   npm run bench -- agent                  all rows, which takes about half an hour
 *   npm run bench -- agent server client    various requests on a server and through a client agent
 *   npm run bench -- agent large            the same with 500,000 keys and 100,000 instances
 *   npm run bench -- agent kv-get dns-a     these rows; `kv-get` stands for `kv-get-1`, `kv-get-16` and `kv-get-64`
 *
 * Two measurements run only by name:
 *
 *   npm run bench -- agent scaling          only disco, with 1,000,000 keys and 100,000 instances
 *   npm run bench -- agent dns-details      DNS compared with a bare UDP echo, 5,000 instances, TCP, under HTTP load
 *
 * BENCH_ROUNDS is the number of rounds (3), and BENCH_SECONDS the length of a round (2).
 */
import { toolsDir } from "./agents.ts";
import { dns } from "./dns.ts";
import { report } from "./report/table.ts";
import { scaling } from "./scaling.ts";
import { rateColumns, valueColumns } from "./table/columns.ts";
import { lists } from "./table/lists.ts";
import { memory } from "./table/memory.ts";
import { responses } from "./table/responses.ts";
import type { Figures, Row } from "./table/rows.ts";
import { template } from "./table/template.ts";
import { largeWorkload, workload } from "./table/workload.ts";

process.env["PATH"] = `${toolsDir}:${process.env["PATH"] ?? ""}`;
const rounds = Number(process.env["BENCH_ROUNDS"] ?? 3);
const seconds = Number(process.env["BENCH_SECONDS"] ?? 2);

const tables = [
	{ name: "Different requests", stages: workload, columns: rateColumns },
	{ name: "Ten times the data", stages: [largeWorkload], columns: rateColumns },
	{ name: "Repeated requests", stages: [responses], columns: valueColumns("Consul") },
	{ name: "Memory and long lists", stages: [memory, lists], columns: valueColumns("Consul") },
	{ name: "Templates", stages: [template], columns: valueColumns("consul-template") },
];

/** Measurements that print their own tables. */
const standaloneBenchmarks: Readonly<Record<string, () => Promise<void>>> = {
	scaling: () => scaling(rounds, seconds),
	"dns-details": () => dns(rounds, seconds),
};

const words = process.argv.slice(2);
const matches = (name: string, word: string) => name === word || name.startsWith(`${word}-`);
const isWanted = ({ name }: Row) => words.length === 0 || words.some((word) => matches(name, word));

const rowNames = tables.flatMap(({ stages }) => stages.flatMap(({ rows }) => rows.map(({ name }) => name)));
const names = [...rowNames, ...Object.keys(standaloneBenchmarks)];
const unknown = words.find((word) => !names.some((name) => matches(name, word)));
if (unknown !== undefined) {
	console.error(`bench: no measurement "${unknown}"; there are ${names.join(", ")}`);
	process.exit(2);
}

for (const [name, measure] of Object.entries(standaloneBenchmarks)) if (words.includes(name)) await measure();

for (const { name, stages, columns } of tables) {
	const rows: (readonly string[])[] = [];
	const record = (row: Row, figures: Figures) => {
		rows.push([row.label, ...columns.cells(row, figures)]);
		console.error(`${row.name}: done`);
	};

	for (const stage of stages) {
		const wanted = stage.rows.filter(isWanted);
		if (wanted.length > 0) await stage.measure(wanted, { rounds, seconds, record });
	}
	if (rows.length > 0) report({ name, head: ["", ...columns.head], rows });
}
process.exit();
