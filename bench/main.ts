/**
 * Compares disco with Consul and consul-template, and prints four tables in Markdown. Both programs run on this machine
 * and are measured alternately, so that changes in the machine's speed affect both equally. A run stops after about 8
 * minutes and saves its results, and the next run continues with the missing rows. A slow result never fails the run.
 *
 *   npm run bench -- agent                  measure what is missing, and print the tables
 *   npm run bench -- agent server client    measure the first table again: various requests on a server and through
 *                                           a client agent
 *   npm run bench -- agent large            measure the second table again: 500,000 keys and 100,000 instances
 *   npm run bench -- agent large-key        measure one of its rows again; also `large-health`, `server-key` and so on
 *   npm run bench -- agent kv-get dns-a     measure these rows again; `kv-get` stands for `kv-get-1`, `kv-get-16`
 *                                           and `kv-get-64`
 *   npm run bench -- agent new              discard all results and start over
 *   npm run bench -- agent write            replace each fully measured table in docs/reference/benchmarks.md
 *
 * Three measurements are not part of the tables:
 *
 *   npm run bench -- agent scaling          only disco, with 1,000,000 keys and 100,000 instances
 *   npm run bench -- agent dns-details      DNS compared with a bare UDP echo, 5,000 instances, TCP, under HTTP load
 *   npm run bench -- agent docker-path      from docker start to the replaced haproxy.cfg, step by step (needs root
 *                                           and dockerd)
 *
 * Environment variables, with their defaults:
 *
 *   BENCH_ROUNDS    number of rounds (3; tripled in the first two tables)
 *   BENCH_SECONDS   length of a round (2)
 *   BENCH_MINUTES   time limit of a run (8)
 *   BENCH_CORES     core counts to measure (all; also 1 and 2)
 *   BENCH_RESULTS   results file (.disco/bench-table.json)
 */
import { errorMessage } from "../lib/errors.ts";
import { toolsDir } from "./agents.ts";
import { dns } from "./dns.ts";
import { dockerPath } from "./docker-path.ts";
import { scaling } from "./scaling.ts";
import { allowedCores, type Cores, coreSettings, pinToCores } from "./table/cores.ts";
import { lists } from "./table/lists.ts";
import { latencyTable, markdownTable, writeTable } from "./table/markdown.ts";
import { memory } from "./table/memory.ts";
import { responses } from "./table/responses.ts";
import { openResults } from "./table/results.ts";
import type { Row, Run, Stage } from "./table/rows.ts";
import { template } from "./table/template.ts";
import { largeWorkload, workload } from "./table/workload.ts";

process.env["PATH"] = `${toolsDir}:${process.env["PATH"] ?? ""}`;
const endMs = performance.now() + Number(process.env["BENCH_MINUTES"] ?? 8) * 60_000;
const rounds = Number(process.env["BENCH_ROUNDS"] ?? 3);
const seconds = Number(process.env["BENCH_SECONDS"] ?? 2);
const results = openResults(process.env["BENCH_RESULTS"] ?? ".disco/bench-table.json");
const tables = [
	{ name: "Different requests", stages: workload, format: withLatency },
	{ name: "Ten times the data", stages: [largeWorkload], format: withLatency },
	{ name: "Repeated requests", stages: [responses], format: byCores },
	{ name: "Memory, long lists and templates", stages: [memory, lists, template], format: byCores },
];
const stages = tables.flatMap((table) => table.stages);
const rows = rowsOf(stages);
const chosenCores = process.env["BENCH_CORES"]?.split(",").map(Number);
const allowed = allowedCores();
const settings = coreSettings(allowed).filter(({ count }) => (chosenCores ?? [allowed.length]).includes(count));
const coreCounts = settings.map(({ count }) => count);

/** Measurements that print their own tables. */
const standaloneBenchmarks: Readonly<Record<string, () => Promise<void>>> = {
	scaling: () => scaling(rounds, seconds),
	"dns-details": () => dns(rounds, seconds),
	"docker-path": () => dockerPath(rounds),
};

const words = process.argv.slice(2);
const unknown = words.find(
	(word) =>
		!["new", "write", ...Object.keys(standaloneBenchmarks)].includes(word) && !rows.some((row) => isNamed(row, word)),
);
if (unknown !== undefined || settings.length === 0) {
	const names = [...rows.map(({ name }) => name), ...Object.keys(standaloneBenchmarks)];
	console.error(
		unknown === undefined
			? "bench: BENCH_CORES has no number that this machine can measure"
			: `bench: no measurement "${unknown}"; there are ${names.join(", ")}`,
	);
	process.exit(2);
}
for (const [name, measure] of Object.entries(standaloneBenchmarks)) if (words.includes(name)) await measure();
const chosen = rows.filter((row) => words.some((word) => word === "new" || isNamed(row, word)));
results.forget(chosen);
if (words.length === 0 || chosen.length > 0) {
	const left = await measureAll();
	for (const { name, stages: own, format } of tables) {
		const shown = rowsOf(own).filter((row) => chosen.length === 0 || chosen.includes(row));
		if (shown.length > 0) console.log(`${name}\n\n${format(shown)}`);
	}
	if (left > 0) console.log(`${left} measurements are missing; run \`npm run bench -- agent\` to continue.`);
}
if (words.includes("write")) writeTables();
process.exit();

function rowsOf(some: readonly Stage[]): readonly Row[] {
	return some.flatMap((stage) => stage.rows);
}

function withLatency(shown: readonly Row[]): string {
	return latencyTable(shown, Math.max(...coreCounts), results.find);
}

function byCores(shown: readonly Row[]): string {
	return markdownTable(shown, coreCounts, results.find);
}

function writeTables(): void {
	for (const { name, stages: own, format } of tables) {
		const missing = rowsOf(own).filter((row) => results.find(row, Math.max(...coreCounts)) === undefined);
		if (missing.length === 0) writeTable("docs/reference/benchmarks.md", name, format(rowsOf(own)));
		else console.error(`"${name}" is not written; measure ${missing.map((row) => row.name).join(" ")} first`);
	}
}

function isNamed({ name }: Row, word: string): boolean {
	return name === word || name.startsWith(`${word}-`);
}

/** Measures until the time limit, and returns the number of measurements that are still missing. */
async function measureAll(): Promise<number> {
	let missing = 0;
	for (const stage of stages) {
		for (const cores of stage.pinned ? settings : settings.slice(-1)) {
			const wanted = stage.rows.filter((row) => isWanted(row, cores));
			const done = new Set<Row>();
			if (wanted.some(hasTime)) {
				pinToCores(cores.others);
				await stage.measure(wanted, runOf(cores, done));
			}
			missing += wanted.length - done.size;
		}
	}
	return missing;
}

function isWanted(row: Row, { count }: Cores): boolean {
	return (chosen.length === 0 || chosen.includes(row)) && results.find(row, count) === undefined;
}

function hasTime({ durationS }: Row): boolean {
	return performance.now() + durationS * 1_000 < endMs;
}

function runOf(cores: Cores, done: Set<Row>): Run {
	return {
		cores,
		rounds,
		seconds,
		hasTime,
		async measure(row, figures) {
			try {
				results.store(row, cores.count, await figures());
				done.add(row);
				console.error(`${row.name}, ${cores.count} of the cores: done`);
			} catch (error) {
				process.exitCode = 1;
				console.error(`${row.name}, ${cores.count} of the cores: ${errorMessage(error)}`);
			}
		},
	};
}
