/**
 * Measures the path from Docker's event to a reloaded HAProxy, with disco and with Consul and consul-template. Needs
 * root and `npm run tools`.
 *
 *   npm run bench -- mission [one] [hundred]
 */
import type { Agent } from "../agents.ts";
import { insidePrivateEngine, isInsideEngine } from "../private-engine.ts";
import { comparison, type Unit } from "../report/cells.ts";
import { report } from "../report/table.ts";
import { spread } from "../statistics.ts";
import { measureAlternately } from "../table/rows.ts";
import { residentMb } from "../template-agents.ts";
import { startStack } from "./stack.ts";
import { createContainer, measureStart, type Start } from "./starts.ts";

const rounds = Number(process.env["BENCH_ROUNDS"] ?? 3);
const singleStartsPerRound = 5;

if (!isInsideEngine()) {
	insidePrivateEngine(["bench/mission/main.ts", ...process.argv.slice(2)]);
	process.exit(0);
}

const isWanted = (name: string) => process.argv.length === 2 || process.argv.includes(name);
const hundredNames = Array.from({ length: isWanted("hundred") ? 100 : 0 }, (_, at) => `new${at}`);
for (const name of ["api", ...hundredNames]) await createContainer(name);

const sides: Record<"disco" | "peer", Agent["name"]> = { disco: "disco", peer: "consul" };
const results = await measureAlternately(rounds, sides, async (name) => {
	const stack = await startStack(name);
	try {
		const one: Start[] = [];
		while (isWanted("one") && one.length < singleStartsPerRound) one.push(await measureStart(stack, ["api"]));

		const hundred = isWanted("hundred") ? [await measureStart(stack, hundredNames)] : [];
		return { one, hundred, memoryMb: sum(Object.values(stack.programs).map(residentMb)) };
	} finally {
		await stack.stop();
	}
});

type Round = (typeof results.disco)[number];

const row = (label: string, unit: Unit, samples: (round: Round) => readonly number[]) => [
	label,
	...comparison(unit, results.disco.flatMap(samples), results.peer.flatMap(samples)),
];

function startRows(part: "one" | "hundred", title: string): readonly (readonly string[])[] {
	if (!isWanted(part)) return [];

	const each = (label: string, unit: Unit, value: (start: Start) => number) =>
		row(`${title}: ${label}`, unit, (round) => round[part].map(value));
	const slowest = each("the same for the slowest", "ms", ({ servedMs }) => spread(servedMs).max);
	return [
		each("until haproxy.cfg lists it", "ms", ({ writtenMs }) => spread(writtenMs).median),
		each("until HAProxy serves it", "ms", ({ servedMs }) => spread(servedMs).median),
		...(part === "hundred" ? [slowest] : []),
		each("reloads", "", ({ reloads }) => reloads),
		each("CPU time of the three programs", "ms", ({ cpuMs }) => sum(Object.values(cpuMs))),
		each("CPU time of the agent", "ms", ({ cpuMs }) => cpuMs["agent"] ?? Number.NaN),
		each("CPU time of the template program", "ms", ({ cpuMs }) => cpuMs["template"] ?? Number.NaN),
	];
}

report({
	name: "From Docker to HAProxy",
	head: ["", "disco", "Consul and consul-template", "disco is"],
	rows: [
		...startRows("one", "one container"),
		...startRows("hundred", "100 containers"),
		row("resident memory of the three programs afterwards", "MB", ({ memoryMb }) => [memoryMb]),
	],
});

function sum(values: readonly number[]): number {
	return values.reduce((total, value) => total + value, 0);
}
