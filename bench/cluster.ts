/**
 * Compares a disco cluster with a Consul cluster on this machine, in alternating runs. Each has three servers and a
 * client agent, all with data directories. The CPU time is that of all four agents.
 *
 *   npm run bench -- cluster            all;  BENCH_ROUNDS=3 BENCH_SECONDS=2
 *   npm run bench -- cluster elections  how long writes through the client agent fail after kill -9 of the leader,
 *                                       with the default raft_multiplier (5) and with 1
 *   npm run bench -- cluster engines    servers with Raft compared with servers whose log is in etcd (-engine)
 *   npm run bench -- cluster catch-up   how a follower that missed BENCH_ENTRIES=300000 catches up, and how that
 *                                       affects writes
 *   npm run bench -- cluster recovery   how soon a server responds if it must apply 100,000 entries (also Consul)
 *                                       or 1,000,000
 */
import { catchUp } from "./catch-up.ts";
import { type Cluster, startCluster } from "./cluster-processes.ts";
import { elections } from "./elections.ts";
import { engines } from "./engines.ts";
import { putAll } from "./fill.ts";
import { getsPerSecond, putsPerSecond } from "./load.ts";
import { cpuMs } from "./process-figures.ts";
import { recovery } from "./recovery.ts";
import { comparison } from "./report/cells.ts";
import { report } from "./report/table.ts";
import { measureAlternately } from "./table/rows.ts";

const rounds = Number(process.env["BENCH_ROUNDS"] ?? 3);
const seconds = Number(process.env["BENCH_SECONDS"] ?? 2);

/** The measurements, by name. Each returns a rate per second. */
const measurements: Readonly<Record<string, (cluster: Cluster) => Promise<number>>> = {
	"PUT at the leader, 1 connection": async (cluster) => putsPerSecond((await cluster.leader()).host, 1, seconds),
	"PUT at the leader, 64 connections": async (cluster) => putsPerSecond((await cluster.leader()).host, 64, seconds),
	"PUT through a client agent, 64 connections": async ({ client }) => putsPerSecond(client.host, 64, seconds),
	"GET through a client agent": async ({ client }) => getsPerSecond(client.host, "/v1/kv/bench-1k", seconds),
	"health of three instances through a client agent": async ({ client }) =>
		getsPerSecond(client.host, "/v1/health/service/consul?passing", seconds),
};

async function sideBySide(): Promise<void> {
	const sides = { disco: await startCluster("disco", 1), peer: await startCluster("consul", 11) };
	try {
		for (const { client } of Object.values(sides))
			await putAll(client.host, 1, () => ({ path: "/v1/kv/bench-1k", body: "x".repeat(1024) }));

		const rows: (readonly string[])[] = [];
		for (const [label, measure] of Object.entries(measurements)) {
			const sample = async (cluster: Cluster) => {
				const agents = [...cluster.servers, cluster.client];
				const usedMs = () => agents.reduce((sum, agent) => sum + cpuMs(agent.process.pid), 0);
				const beforeMs = usedMs();
				const perSecond = await measure(cluster);
				return { "/s": perSecond, "/CPU s": (1_000 * perSecond * seconds) / (usedMs() - beforeMs) };
			};

			// The first round is not counted, because Node compiles the code while it runs.
			await measureAlternately(1, sides, sample);
			const { disco, peer } = await measureAlternately(rounds, sides, sample);
			const cells = (["/s", "/CPU s"] as const).flatMap((unit) => {
				const value = (each: (typeof disco)[number]) => each[unit];
				return comparison(unit, disco.map(value), peer.map(value));
			});
			rows.push([label, ...cells]);
		}
		report({ name: "Three servers", head: ["", "disco", "Consul", "disco is", "disco", "Consul", "disco is"], rows });
	} finally {
		for (const cluster of Object.values(sides)) await cluster.close();
	}
}

const [kind = "rates"] = process.argv.slice(2);
if (kind === "elections") await elections();
else if (kind === "engines") await engines();
else if (kind === "catch-up") await catchUp();
else if (kind === "recovery") await recovery();
else await sideBySide();
