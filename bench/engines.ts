import { startEtcd } from "../test/support/etcd.ts";
import { type Cluster, startCluster } from "./cluster-processes.ts";
import { measureFailoverMs } from "./elections.ts";
import { getsPerSecond, putsPerSecond } from "./load.ts";
import { formatSpread, spread } from "./statistics.ts";

const rounds = Number(process.env["BENCH_ROUNDS"] ?? 5);
const seconds = Number(process.env["BENCH_SECONDS"] ?? 3);

const measurements: Readonly<Record<string, (cluster: Cluster) => Promise<number>>> = {
	"writes, 1 client": async (cluster) => putsPerSecond((await cluster.leader()).host, 1, seconds),
	"writes, 64 clients": async (cluster) => putsPerSecond((await cluster.leader()).host, 64, seconds),
	"writes, 64 clients, through a client agent": ({ client }) => putsPerSecond(client.host, 64, seconds),
	"reads, 32 clients": async (cluster) => getsPerSecond((await cluster.leader()).host, "/v1/kv/bench/once", seconds),
	"consistent reads, 32 clients": async (cluster) =>
		getsPerSecond((await cluster.leader()).host, "/v1/kv/bench/once?consistent", seconds),
};

/**
 * Compares servers that replicate their log with Raft against servers whose log is in a real three-member etcd, in
 * alternating runs.
 */
export async function engines(): Promise<void> {
	const etcd = await startEtcd({ members: 3, host: "127.31.1.30" });
	const clusters: Cluster[] = [];
	try {
		clusters.push(await startCluster("disco", 1), await startCluster("disco", 11, { engine: etcd.url }));
		console.log(`node ${process.version}, ${rounds} rounds of ${seconds} s each: median (min-max)\n`);
		for (const [name, measure] of Object.entries(measurements)) {
			const figures: [number[], number[]] = [[], []];
			// The first round is not counted, because code is slower when it runs for the first time.
			for (let round = -1; round < rounds; round++)
				for (const [side, cluster] of clusters.entries()) {
					const perSecond = await measure(cluster);
					if (round >= 0) figures[side as 0 | 1].push(perSecond);
				}
			print(name, figures, "/s");
		}
		const resumed: [number[], number[]] = [[], []];
		for (let round = 0; round < rounds; round++)
			for (const [side, cluster] of clusters.entries()) resumed[side as 0 | 1].push(await measureFailoverMs(cluster));
		print("writes resume after kill -9 of the leader", resumed, " ms");
	} finally {
		for (const cluster of clusters) await cluster.close();
		await etcd.stop();
	}
}

function print(name: string, [raft, etcd]: readonly [readonly number[], readonly number[]], unit: string): void {
	const [ours, theirs] = [formatSpread(spread(raft), unit), formatSpread(spread(etcd), unit)];
	console.log(`${name.padEnd(44)}Raft ${ours.padEnd(32)}etcd ${theirs}`);
}
