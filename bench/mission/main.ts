/**
 * Measures the README's three lines, with disco and with Consul and consul-template: from Docker's event, and from a
 * registration at the agent, until HAProxy or nginx serves an instance. Needs root and `npm run tools`.
 *
 *   npm run bench -- mission [docker] [agent] [nginx] [one] [hundred] [service] [processes]
 */
import type { Agent } from "../agents.ts";
import { insidePrivateEngine, isInsideEngine } from "../private-engine.ts";
import { comparison, type Unit } from "../report/cells.ts";
import { report } from "../report/table.ts";
import { spread } from "../statistics.ts";
import { type Figures, measureAlternately } from "../table/rows.ts";
import { residentMb } from "../template-agents.ts";
import { type Change, countProcesses, measureChange, waitUntilServed } from "./changes.ts";
import { createContainers, createRegistrations, type Instance, type InstanceSource } from "./instances.ts";
import { type ProxyName, startStack } from "./stack.ts";

const rounds = Number(process.env["BENCH_ROUNDS"] ?? 3);
const singleChangesPerRound = 5;
const burstGapMs = 50;

if (!isInsideEngine()) {
	insidePrivateEngine(["bench/mission/main.ts", ...process.argv.slice(2)]);
	process.exit(0);
}

/** Returns the names that the command line has, or all of them if it has none. */
function choose<Name extends string>(...names: readonly Name[]): readonly Name[] {
	const chosen = names.filter((name) => process.argv.includes(name));
	return chosen.length === 0 ? names : chosen;
}

const parts = choose("one", "hundred", "service", "processes");
const first: Instance = { name: "first", service: "api" };
const ofNewService: Instance = { name: "shop", service: "shop" };
const more = Array.from({ length: parts.includes("hundred") ? 100 : 10 }, (_, at) => ({
	name: `api${at}`,
	service: "api",
}));

const origins = {
	docker: { name: "From Docker to HAProxy", create: createContainers, proxy: "haproxy" },
	agent: { name: "From the agent to HAProxy", create: createRegistrations, proxy: "haproxy" },
	nginx: { name: "From Docker to nginx", create: createContainers, proxy: "nginx" },
} as const;

for (const origin of choose("docker", "agent", "nginx")) {
	const { name: title, create, proxy } = origins[origin];
	const source = await create([first, ofNewService, ...more]);
	const sides: Record<"disco" | "peer", Agent["name"]> = { disco: "disco", peer: "consul" };
	const results = await measureAlternately(rounds, sides, (name) => measureRound(name, proxy, source));
	await source.close();

	const head = ["", "disco", "Consul and consul-template", "disco is"];
	report({ name: title, head, rows: toRows(results, proxy, origin !== "agent") });
}

/** A poll cannot choose its server behind nginx, so only the time for one more instance is meaningful there. */
function partsFor(proxy: ProxyName) {
	return parts.filter((part) => proxy === "haproxy" || part === "one");
}

type Round = Awaited<ReturnType<typeof measureRound>>;

async function measureRound(name: Agent["name"], proxy: ProxyName, source: InstanceSource) {
	const stack = await startStack(name, proxy);
	const chosen = partsFor(proxy);
	const repeat = async (part: (typeof parts)[number], times: number, instances: readonly Instance[]) => {
		const changes: Change[] = [];
		while (chosen.includes(part) && changes.length < times)
			changes.push(await measureChange(stack, source, instances, burstGapMs));
		return changes;
	};

	try {
		await source.start(first);
		await waitUntilServed(first, 10);
		// The first change is not measured, because the programs are still settling after their start.
		await measureChange(stack, source, more.slice(0, 1));

		const one = await repeat("one", singleChangesPerRound, more.slice(0, 1));
		const service = await repeat("service", singleChangesPerRound, [ofNewService]);
		const hundred = await repeat("hundred", 1, more);
		const memoryMb = sum(Object.values(stack.programs).map(residentMb));
		const processes = chosen.includes("processes") ? [await countProcesses(stack, source, more.slice(0, 10))] : [];

		await source.stop(first);
		return { one, service, hundred, memoryMb, processes };
	} finally {
		await stack.stop();
	}
}

function toRows(results: Figures<Round>, proxy: ProxyName, usesDocker: boolean): readonly (readonly string[])[] {
	const chosen = partsFor(proxy);
	const row = (label: string, unit: Unit, samples: (round: Round) => readonly number[]) => [
		label,
		...comparison(unit, results.disco.flatMap(samples), results.peer.flatMap(samples)),
	];

	function changeRows(part: "one" | "hundred" | "service", title: string) {
		if (!chosen.includes(part)) return [];

		const each = (label: string, unit: Unit, value: (change: Change) => number) =>
			row(`${title}: ${label}`, unit, (round) => round[part].map(value));
		// The commands' CPU time is counted in ticks of 10 ms, so each sample is the mean of a round.
		const cpu = (label: string, value: (used: Change["cpuMs"]) => number) =>
			row(`${title}: ${label}`, "ms", (round) => [
				sum(round[part].map(({ cpuMs }) => value(cpuMs))) / round[part].length,
			]);

		return [
			each(
				`until ${proxy === "nginx" ? "nginx" : "HAProxy"} serves it`,
				"ms",
				({ servedMs }) => spread(servedMs).median,
			),
			...(part === "hundred" && usesDocker ? [each("Docker's time for the starts", "ms", ({ spanMs }) => spanMs)] : []),
			cpu("CPU time", ({ agent, template, commands }) => agent + template + commands),
			cpu("the agent's part", ({ agent }) => agent),
			cpu("the template program's part", ({ template }) => template),
			...(usesDocker ? [cpu("CPU time of the registrator", ({ registrator }) => registrator)] : []),
			each("reloads", "", ({ reloads }) => reloads),
		];
	}

	const processesRow = () =>
		row("HAProxy processes after ten changes with open WebSockets", "", (round) => round.processes);
	return [
		...changeRows("one", "one more instance"),
		...changeRows("hundred", "100 instances"),
		...changeRows("service", "a new service"),
		...(chosen.includes("processes") ? [processesRow()] : []),
		...(usesDocker ? [row("resident memory of the three programs", "MB", ({ memoryMb }) => [memoryMb])] : []),
	];
}

function sum(values: readonly number[]): number {
	return values.reduce((total, value) => total + value, 0);
}
