import { monitorEventLoopDelay } from "node:perf_hooks";
import { type Agent, exchange, startAgent } from "./agents.ts";
import { instancePut, putAll } from "./fill.ts";
import { getsPerSecond, questionsPerSecond } from "./load.ts";
import { cpuMs } from "./process-figures.ts";
import { formatSpread, spread } from "./statistics.ts";
import { type Cores, moveTo } from "./table/cores.ts";
import { wake } from "./wake.ts";

const counts = [0, 1, 2, 4];
const waiting = 5_000;
const resolutionMs = 10;

/** Prints a table that compares agents with different numbers of front threads. They are measured in turns. */
export async function threads(rounds: number, seconds: number, cores: Cores): Promise<void> {
	moveTo(cores.others);
	// This process mostly waits, so its timers show the pauses of the whole machine.
	const ownDelay = monitorEventLoopDelay({ resolution: resolutionMs });
	const agents: Agent[] = [];
	/** Returns the values of each agent. The first round is dropped, because each thread compiles its own code. */
	const inTurns = async (measure: (agent: Agent) => Promise<number>) => {
		const values = new Map(agents.map((agent) => [agent, [] as number[]]));
		for (let round = 0; round <= rounds; round++) {
			for (const agent of round % 2 === 0 ? agents : agents.toReversed()) values.get(agent)?.push(await measure(agent));
		}
		return [...values.values()].map((list) => list.slice(1));
	};
	const printRow = (label: string, values: readonly (readonly number[])[]) =>
		console.log(`| ${label} | ${values.map((list) => formatSpread(spread(list))).join(" | ")} |`);
	const printProcessorUs = async (label: string, perSecond: (host: string) => Promise<number>) => {
		const values = await inTurns(async ({ host, process: { pid } }) => {
			const beforeMs = cpuMs(pid);
			const answers = (await perSecond(host)) * seconds;
			return (1_000 * (cpuMs(pid) - beforeMs)) / answers;
		});
		printRow(`${label}, us`, values);
	};
	try {
		for (const count of counts) {
			const host = `127.31.1.${count + 1}`;
			agents.push(await startAgent("disco", host, { threads: String(count), cores: cores.measured }));
			await putAll(host, 1, () => ({ path: "/v1/kv/bench-1k", body: "x".repeat(1024) }));
			await putAll(host, 1, (node) => instancePut({ node, service: "one", id: "one", port: 80 }));
		}
		// The gauge remembers the delays during the start for a minute after they were first read.
		await Promise.all(agents.map(latenessMs));
		ownDelay.enable();
		await new Promise((resolve) => setTimeout(resolve, 61_000));
		console.log(
			`| front threads, on ${cores.count} of the cores | ${counts.join(" | ")} |\n|---|${"---|".repeat(counts.length)}`,
		);
		const gets = (pauseMs: number) => (host: string) =>
			getsPerSecond(host, "/v1/kv/bench-1k", seconds, { connections: 64, pauseMs });
		const questions = (rate?: number) => (host: string) =>
			questionsPerSecond(host, "one.service.consul A", seconds, rate);
		await printProcessorUs("processor time for a GET, about 6,000 a second", gets(10));
		await printProcessorUs("processor time for a DNS answer, 6,000 a second", questions(6_000));
		await printProcessorUs("processor time for a GET, as many as possible", gets(0));
		await printProcessorUs("processor time for a DNS answer, as many as possible", questions());
		ownDelay.disable();
		const delays = await Promise.all(agents.map(latenessMs));
		console.log(`| longest delay of a gossip timer during these loads, ms | ${delays.map(Math.round).join(" | ")} |`);
		printRow(
			"a PUT reaches the last of 5,000 event streams, ms",
			await inTurns(async (agent) => (await wake(agent, waiting, { isStream: true })).lastMs),
		);
		console.log(
			`\nA timer of an idle process was up to ${Math.round(ownDelay.max / 1e6 - resolutionMs)} ms late during these loads.\n`,
		);
	} finally {
		await Promise.all(agents.map((agent) => agent.close()));
	}
}

async function latenessMs({ host }: Agent): Promise<number> {
	const { text } = await exchange(host, "GET", "/v1/agent/metrics");
	const { Gauges } = JSON.parse(text) as { Gauges: readonly { Name: string; Value: number }[] };
	const gauge = Gauges.find(({ Name }) => Name.endsWith("memberlist.lateness_max_ms"));
	if (gauge === undefined) throw new Error(`${host} does not report the delay of its gossip timers`);
	return gauge.Value;
}
