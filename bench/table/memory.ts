import { type Agent, startAgent } from "../agents.ts";
import { instancePut, keysPut, putAll } from "../fill.ts";
import { residentMb } from "../process-figures.ts";
import { measureAlternately, type Row, type Sample, type Stage } from "./rows.ts";

/**
 * Time between loading and measuring the memory. Both programs return memory to the system later: V8 after 8 s without
 * work, Go within minutes.
 */
const restMs = 5_000;

interface FillRow extends Row {
	fill(host: string): Promise<void>;
}

const loadKeys = (host: string) => putAll(host, Math.ceil(100_000 / 64), keysPut);

const rows: readonly FillRow[] = [
	{ name: "load-keys", label: "loading 100,000 keys with transactions", unit: "ms", fill: loadKeys },
	{ ...memoryRow("start", "the start"), async fill() {} },
	{ ...memoryRow("keys", "loading 100,000 keys of 100 bytes"), fill: loadKeys },
	{
		...memoryRow("services", "loading 10,000 services on 100 nodes"),
		fill: (host) =>
			putAll(host, 10_000, (number) =>
				instancePut({ node: number % 100, service: `svc-${number}`, id: `svc-${number}`, port: 8_000 }),
			),
	},
];

function memoryRow(name: string, label: string): Row {
	return { name: `memory-${name}`, label: `resident memory 5 s after ${label}`, unit: "MB" };
}

/** Measures how long it takes to fill a new server, and its memory after that. */
export const memory: Stage = {
	rows,
	async measure(wanted, run) {
		const sides = { disco: "disco", peer: "consul" } as const;
		for (const row of rows) {
			if (!wanted.includes(row)) continue;
			run.record(row, await measureAlternately<Agent["name"]>(run.rounds, sides, (name) => sample(name, row)));
		}
	},
};

async function sample(name: Agent["name"], { unit, fill }: FillRow): Promise<Sample> {
	const agent = await startAgent(name, "127.31.2.1");
	try {
		const { pid } = agent.process;
		const startMs = performance.now();
		await fill(agent.host);
		if (unit === "ms") return { value: performance.now() - startMs };
		await new Promise((resolve) => setTimeout(resolve, restMs));
		return { value: residentMb(pid) };
	} finally {
		await agent.close();
	}
}
