import { type Agent, startAgent } from "../agents.ts";
import { instancePut, putAll } from "../fill.ts";
import { getsPerSecond, putsPerSecond, questionsPerSecond } from "../load.ts";
import { wake } from "../wake.ts";
import { measureAlternately, type Row, type Sample, type Stage, shortTimeFactor } from "./rows.ts";

/** Measures one agent under load for this many seconds. */
type Measure = (agent: Agent, seconds: number) => Promise<Sample>;

interface ResponseRow extends Row {
	readonly measure: Measure;
}

function rate(name: string, label: string, perSecond: (host: string, seconds: number) => Promise<number>): ResponseRow {
	return { name, label, unit: "/s", measure: async ({ host }, seconds) => ({ value: await perSecond(host, seconds) }) };
}

const connections = [1, 16, 64] as const;
const plural = (count: number) => `${count} connection${count === 1 ? "" : "s"}`;

function woken(count: number): ResponseRow {
	return {
		name: `wake-${count}`,
		label: `a PUT wakes ${count.toLocaleString("en-US")} blocking queries, until the last one`,
		unit: "ms",
		measure: async (agent) => ({ value: (await wake(agent, count)).lastMs }),
	};
}

const rows: readonly ResponseRow[] = [
	...connections.map((count) =>
		rate(`kv-get-${count}`, `GET of a key of 1 KB, ${plural(count)}`, (host, seconds) =>
			getsPerSecond(host, "/v1/kv/bench-1k", seconds, { connections: count }),
		),
	),
	...connections.map((count) =>
		rate(`kv-put-${count}`, `durable PUT of 100 bytes, ${plural(count)}`, (host, seconds) =>
			putsPerSecond(host, count, seconds),
		),
	),
	rate("health-10", "health of 10 instances", (host, seconds) =>
		getsPerSecond(host, "/v1/health/service/ten?passing", seconds),
	),
	rate("health-100", "health of 100 instances", (host, seconds) =>
		getsPerSecond(host, "/v1/health/service/hundred?passing", seconds),
	),
	rate("catalog-1000", "list of 1,000 services", (host, seconds) =>
		getsPerSecond(host, "/v1/catalog/services", seconds),
	),
	rate("dns-a", "DNS, A", (host, seconds) => questionsPerSecond(host, "one.service.consul A", seconds)),
	rate("dns-srv", "DNS, SRV", (host, seconds) => questionsPerSecond(host, "one.service.consul SRV", seconds)),
	rate("dns-srv-10", "DNS, SRV of 10 instances", (host, seconds) =>
		questionsPerSecond(host, "ten.service.consul SRV", seconds),
	),
	woken(1_000),
	woken(5_000),
];

/** Measures the responses of a single server with a data directory. */
export const responses: Stage = {
	rows,
	async measure(wanted, run) {
		const open: Agent[] = [];

		const start = async (name: Agent["name"], host: string) => {
			const agent = await startAgent(name, host);
			open.push(agent);
			await fill(host);
			return agent;
		};

		try {
			const sides = { disco: await start("disco", "127.31.0.1"), peer: await start("consul", "127.31.0.2") };
			for (const row of rows) {
				if (!wanted.includes(row)) continue;
				const rounds = row.unit === "ms" ? shortTimeFactor * run.rounds : run.rounds;
				run.record(row, await measureAlternately(rounds, sides, (agent) => row.measure(agent, run.seconds)));
			}
		} finally {
			for (const agent of open) await agent.close();
		}
	},
};

/** Creates nodes with the services `one`, `ten` and `hundred`, 1,000 additional services, and a 1 KB key. */
async function fill(host: string): Promise<void> {
	await putAll(host, 1, () => ({ path: "/v1/kv/bench-1k", body: "x".repeat(1024) }));
	for (const [service, count] of [
		["one", 1],
		["ten", 10],
		["hundred", 100],
	] as const)
		await putAll(host, count, (node) => instancePut({ node, service, id: `${service}-${node}`, port: 8000 + node }));
	await putAll(host, 1_000, (number) =>
		instancePut({ node: number % 100, service: `svc-${number}`, id: `svc-${number}`, port: 9000 }),
	);
}
