/**
 * Compares the log in etcd with disco's own Raft on this machine: three etcd members and three servers, against three
 * servers with Raft. Prints the medians of several alternating rounds, and the CPU time of this process, which runs all
 * of disco's servers.
 *
 *   npm run bench -- etcd      BENCH_ROUNDS=5 BENCH_SECONDS=3
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { EtcdLog, openEtcdClient } from "../agent/etcd/index.ts";
import {
	RaftLog,
	type ReplicatedLog,
	type StateMachine,
	StreamTransport,
	serveRaftStream,
} from "../agent/raft/index.ts";
import type { Connection } from "../lib/env/index.ts";
import { silentLogger } from "../lib/log/index.ts";
import { nodeClock, nodeDisk, nodeNetwork, nodeRandom } from "../lib/node/index.ts";
import { freePort } from "../test/agent/support.ts";
import { startEtcd } from "../test/support/etcd.ts";
import { spread } from "./statistics.ts";

const rounds = Number(process.env["BENCH_ROUNDS"] ?? 5);
const seconds = Number(process.env["BENCH_SECONDS"] ?? 3);
const host = "127.0.160.6";
const ids = ["s1", "s2", "s3"];
const command = new Uint8Array(200).fill(7);

/** The log of a cluster's leader. */
interface Cluster {
	readonly name: string;
	readonly leader: ReplicatedLog<number>;
	close(): Promise<void>;
}

const machine = (): StateMachine<number> => ({ apply: (index) => index, snapshot: () => [], restore: async () => {} });

async function leaderOf(logs: readonly ReplicatedLog<number>[]): Promise<ReplicatedLog<number>> {
	for (;;) {
		const leader = logs.find((log) => log.state().role === "leader");
		if (leader !== undefined) return leader;
		await new Promise((resolve) => setTimeout(resolve, 20));
	}
}

async function onEtcd(): Promise<Cluster> {
	const etcd = await startEtcd({ members: 3, host });
	const logs = ids.map(
		(id) =>
			new EtcdLog<number>({
				self: { id, address: `${id}:8300` },
				client: openEtcdClient({ endpoints: etcd.members, clock: nodeClock, logger: silentLogger }),
				prefix: "disco/bench/",
				datacenter: "bench",
				leaseMs: 5_000,
				machine: machine(),
				clock: nodeClock,
				random: nodeRandom,
				logger: silentLogger,
			}),
	);

	for (const log of logs) await log.start();
	return {
		name: "etcd",
		leader: await leaderOf(logs),
		async close() {
			for (const log of logs) await log.close();
			await etcd.stop();
		},
	};
}

async function onRaft(): Promise<Cluster> {
	const dir = mkdtempSync(join(tmpdir(), "disco-bench-raft-"));
	const peers = await Promise.all(ids.map(async (id) => ({ id, port: await freePort(host) })));
	const servers = peers.map(({ id, port }) => ({ id, address: `${host}:${port}`, voter: true }));
	const closers: (() => unknown)[] = [];
	const logs: RaftLog<number>[] = [];

	for (const [at, self] of servers.entries()) {
		const transport = new StreamTransport({ network: nodeNetwork, clock: nodeClock });
		const log = new RaftLog<number>({
			self,
			clock: nodeClock,
			disk: nodeDisk,
			dir: join(dir, self.id),
			random: nodeRandom,
			machine: machine(),
			transport,
			// The agent's defaults (raft_multiplier 5).
			timings: {
				heartbeatTimeoutMs: 5_000,
				electionTimeoutMs: 5_000,
				leaderLeaseTimeoutMs: 2_500,
				commitTimeoutMs: 50,
				callTimeoutMs: 10_000,
			},
		});
		const handle = log.handle.bind(log);
		const listener = await nodeNetwork.listen(
			{ host, port: peers[at]?.port ?? 0 },
			(connection) => void serveRaftStream(withoutKind(connection), { self, handle }),
		);
		await log.start();
		log.bootstrap({ servers });
		logs.push(log);
		closers.push(
			() => log.close(),
			() => transport.close(),
			() => listener.close(),
		);
	}

	return {
		name: "raft",
		leader: await leaderOf(logs),
		async close() {
			for (const close of closers) await close();
			rmSync(dir, { recursive: true });
		},
	};
}

/** Skips the first byte of a connection, which an agent's server port uses to recognize Raft. */
function withoutKind(connection: Connection): Connection {
	async function* incoming(): AsyncGenerator<Uint8Array, void, undefined> {
		let isFirst = true;
		for await (const chunk of connection.incoming) {
			yield isFirst ? chunk.subarray(1) : chunk;
			isFirst = false;
		}
	}
	return {
		...connection,
		write: (bytes) => connection.write(bytes),
		close: () => connection.close(),
		incoming: incoming(),
	};
}

/** Writes as fast as possible with several writers, each of which waits for its response. */
async function measure({ leader }: Cluster, writers: number) {
	const beganMs = performance.now();
	const used = process.cpuUsage();
	const latenciesMs: number[] = [];

	const write = async () => {
		for (let atMs = beganMs; atMs < beganMs + seconds * 1_000; ) {
			await leader.propose(command);
			const nowMs = performance.now();
			latenciesMs.push(nowMs - atMs);
			atMs = nowMs;
		}
	};

	await Promise.all(Array.from({ length: writers }, write));
	const { user, system } = process.cpuUsage(used);
	const count = latenciesMs.length;

	return { perSecond: count / seconds, latencyMs: spread(latenciesMs).median, processorUs: (user + system) / count };
}

const clusters = [await onEtcd(), await onRaft()];
try {
	console.log(`node ${process.version}, 3 servers, commands of 200 bytes, ${rounds} rounds of ${seconds} s: medians`);
	for (const writers of [1, 64]) {
		const results = clusters.map((): Awaited<ReturnType<typeof measure>>[] => []);
		// The first round is not counted, because code is slower when it runs for the first time.
		for (let round = -1; round < rounds; round++)
			for (const [at, cluster] of clusters.entries()) {
				const result = await measure(cluster, writers);
				if (round >= 0) results[at]?.push(result);
			}
		for (const [at, { name }] of clusters.entries()) {
			const of = (figure: keyof Awaited<ReturnType<typeof measure>>) =>
				spread((results[at] ?? []).map((result) => result[figure])).median;
			console.log(
				`${name}, ${writers} writers: ${of("perSecond").toFixed(0)}/s, ${of("latencyMs").toFixed(1)} ms, ${of("processorUs").toFixed(0)} us of CPU time for a write`,
			);
		}
	}
} finally {
	for (const cluster of clusters) await cluster.close();
}
