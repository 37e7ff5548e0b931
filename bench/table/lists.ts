import { type Agent, startAgent } from "../agents.ts";
import { instancePut, keyPut, putAll } from "../fill.ts";
import { worstLatencyDuringRead } from "../slowest-beside.ts";
import { measureAlternately, type Row, type Stage, shortTimeFactor } from "./rows.ts";

interface ListRow extends Row {
	readonly path: string;
}

function listRow(name: string, label: string, path: string): ListRow {
	return { name: `wait-${name}`, label: `longest wait of another request during ${label}`, unit: "ms", path };
}

const rows: readonly ListRow[] = [
	listRow("services", "a list of 10,000 services", "/v1/catalog/services"),
	listRow("checks", "a list of 100,000 checks", "/v1/health/state/any"),
	listRow("keys", "a read of 100,000 keys", "/v1/kv/app/?recurse"),
];

/**
 * Measures how long an agent with 100,000 instances of 10,000 services on 1,000 nodes keeps other requests waiting
 * while it serves a large query.
 */
export const lists: Stage = {
	rows,
	async measure(wanted, run) {
		const open: Agent[] = [];
		const start = async (name: Agent["name"], host: string) => {
			const agent = await startAgent(name, host);
			open.push(agent);
			await putAll(host, 100_000, (number) => instance(number));
			await putAll(host, 100_000, keyPut);
			return agent;
		};
		try {
			const sides = { disco: await start("disco", "127.31.0.1"), peer: await start("consul", "127.31.0.2") };
			for (const row of rows) {
				if (!wanted.includes(row)) continue;
				let changes = 0;
				const measure = async ({ host }: Agent) => {
					// Without a change, disco would serve the cached response.
					await putAll(host, 1, () => instance(0, ++changes));
					await putAll(host, 1, () => ({ path: "/v1/kv/app/change", body: String(changes) }));
					return { value: (await worstLatencyDuringRead(host, row.path)).slowestMs };
				};
				run.record(row, await measureAlternately(shortTimeFactor * run.rounds, sides, measure));
			}
		} finally {
			await Promise.all(open.map((agent) => agent.close()));
		}
	},
};

function instance(number: number, port = 8_000) {
	const service = `svc-${number % 10_000}`;
	return instancePut({ node: number % 1_000, service, id: `${service}-${number}`, port });
}
