/**
 * Measures the README's three lines, with disco and with Consul and consul-template: from Docker's event, and from a
 * registration at the agent, until HAProxy or nginx serves an instance. `steady` repeats the first of these after the
 * programs have settled. Needs root and `npm run tools`.
 *
 *   npm run bench -- mission [docker] [steady] [agent] [nginx] [one] [hundred] [service] [processes]
 */
import { copyFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { newDir } from "../../test/routes/support.ts";
import type { Agent } from "../agents.ts";
import { pssMb } from "../idle/processes.ts";
import { insidePrivateEngine, isInsideEngine } from "../private-engine.ts";
import { comparison, type Unit } from "../report/cells.ts";
import { report } from "../report/table.ts";
import { spread } from "../statistics.ts";
import { type Figures, measureAlternately } from "../table/rows.ts";
import { type Change, countProcesses, measureChange, waitUntilServed } from "./changes.ts";
import { createContainers, createRegistrations, type Instance, type InstanceSource } from "./instances.ts";
import { type ProxyName, startStack } from "./stack.ts";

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

interface Plan {
	readonly proxy: ProxyName;
	readonly chosen: typeof parts;
	readonly rounds: number;
	/** How long the programs rest before the first measured change. */
	readonly restMs: number;
	/** How often a round adds one instance, and how often a new service. */
	readonly singleChanges: number;
}

const only = (...names: typeof parts) => parts.filter((part) => names.includes(part));
const rounds = Number(process.env["BENCH_ROUNDS"] ?? 3);
const firstMinute: Plan = { proxy: "haproxy", chosen: parts, rounds, restMs: 0, singleChanges: 5 };
/** Each Node process collects all its garbage twice in its first minute, which would count towards a few changes. */
const steady: Plan = { proxy: "haproxy", chosen: only("one", "service"), rounds: 1, restMs: 60_000, singleChanges: 30 };
/** A poll cannot choose its server behind nginx, so only the time for one more instance is meaningful there. */
const withNginx: Plan = { ...firstMinute, proxy: "nginx", chosen: only("one") };

const origins = {
	docker: { name: "From Docker to HAProxy", create: createContainers, plan: firstMinute },
	steady: { name: "From Docker to HAProxy in the steady state", create: createContainers, plan: steady },
	agent: { name: "From the agent to HAProxy", create: createRegistrations, plan: firstMinute },
	nginx: { name: "From Docker to nginx", create: createContainers, plan: withNginx },
} as const;

// The measured programs get their own copy of Node, because PSS would divide its pages among other processes too.
const nodeDir = newDir();
copyFileSync(process.execPath, join(nodeDir.path, "node"));
process.execPath = join(nodeDir.path, "node");
process.once("exit", nodeDir.remove);

for (const origin of choose("docker", "steady", "agent", "nginx")) {
	const { name: title, create, plan } = origins[origin];
	const source = await create([first, ofNewService, ...(plan.chosen.includes("hundred") ? more : more.slice(0, 10))]);
	const sides: Record<"disco" | "peer", Agent["name"]> = { disco: "disco", peer: "consul" };
	const results = await measureAlternately(plan.rounds, sides, (name) => measureRound(name, plan, source));
	await source.close();

	const head = ["", "disco", "Consul and consul-template", "disco is"];
	report({ name: title, head, rows: toRows(results, plan, origin !== "agent") });
}

type Round = Awaited<ReturnType<typeof measureRound>>;

async function measureRound(name: Agent["name"], plan: Plan, source: InstanceSource) {
	const { proxy, chosen, restMs, singleChanges } = plan;
	const stack = await startStack(name, proxy);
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
		await sleep(restMs);

		const one = await repeat("one", singleChanges, more.slice(0, 1));
		const service = await repeat("service", singleChanges, [ofNewService]);
		const hundred = await repeat("hundred", 1, more);
		const memoryMb = sum(Object.values(stack.programs).map(pssMb));
		const processes = chosen.includes("processes") ? [await countProcesses(stack, source, more.slice(0, 10))] : [];

		await source.stop(first);
		return { one, service, hundred, memoryMb, processes };
	} finally {
		await stack.stop();
	}
}

function toRows(results: Figures<Round>, { proxy, chosen }: Plan, usesDocker: boolean): readonly (readonly string[])[] {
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
		...(usesDocker ? [row("memory (PSS) of the three programs", "MB", ({ memoryMb }) => [memoryMb])] : []),
	];
}

function sum(values: readonly number[]): number {
	return values.reduce((total, value) => total + value, 0);
}
