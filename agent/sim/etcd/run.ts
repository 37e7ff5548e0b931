import type { EtcdClient } from "../../etcd/index.ts";
import { Client, KeyHistories, keyClient, readKey } from "../cluster/clients.ts";
import type { MakeGuest } from "../cluster/guests.ts";
import { judgeStores } from "../cluster/judge-stores.ts";
import { isLinearizable } from "../cluster/linearizability.ts";
import { LockHistory, lockClient } from "../cluster/lock-clients.ts";
import { registerNode } from "../cluster/register-node.ts";
import type { RunResult } from "../cluster/run.ts";
import { calm, mischief } from "./fault-injection.ts";
import { EtcdWorld } from "./world.ts";

const keys = ["k1", "k2", "k3"] as const;
const faultsMs = 60_000;
/** Time that the servers have to converge after the last fault. */
const settlingMs = 30_000;

/**
 * Runs three servers that keep their log in etcd, together with their clients, for a minute with faults and then
 * without faults. Checks everything that happened.
 */
export async function runOnEtcd({
	seed,
	guests = [],
	faults = mischief,
	sabotage,
}: {
	readonly seed: number;
	/** Additional workloads. */
	readonly guests?: readonly MakeGuest[];
	/** Injects faults until `shouldStop` returns true (default: random faults at random times). */
	readonly faults?: (world: EtcdWorld, ends: () => boolean) => Promise<void>;
	/** Plants a bug in the etcd client, to check that the simulation finds it. */
	readonly sabotage?: (client: EtcdClient) => EtcdClient;
}): Promise<RunResult> {
	// Do not collect stack traces. Those of rejected requests are never used, and cost more than the requests themselves.
	Error.stackTraceLimit = 0;

	const world = new EtcdWorld({ seed, serverCount: 3 }, sabotage);
	world.guests = guests.map((make) => make(world));
	const histories = new KeyHistories();
	const locks = new LockHistory(world);
	let isJudged = false;

	// Run the clients while faults are injected.
	void (async () => {
		for (const server of world.servers) server.boot();
		await registerNode(world);

		const ends = () => world.clock.monotonicMs() >= faultsMs;
		await Promise.all([
			...["a", "b", "c"].map((name) => keyClient(new Client(world, name), histories, keys, ends)),
			...["d", "e", "f"].map((name) => lockClient(new Client(world, name), locks, ends)),
			faults(world, ends),
			...world.guests.map(({ work }) => work?.(ends)),
		]);
	})();
	await world.run(faultsMs);

	// Clear the faults, wait for the servers to converge, and check their state.
	calm(world);
	void (async () => {
		await world.sleep(3_000);
		calm(world);

		const reader = new Client(world, "r");
		for (const key of keys)
			if ((await readKey(reader, histories, key, 100)) === undefined)
				world.invariants.broken(`liveness: no response to a read of ${key}`);

		while (!agreed(world)) await world.sleep(200);
		judgeStores(world);
		for (const { judge } of world.guests) await judge?.();
		isJudged = true;
	})();

	for (let waitedMs = 0; waitedMs < settlingMs && !isJudged; waitedMs += 500) await world.run(500);
	if (!isJudged)
		world.invariants.broken(`liveness: the servers did not converge after the last fault: ${described(world)}`);

	for (const [key, history] of histories.entries())
		if (!isLinearizable(history)) world.invariants.broken(`linearizability: ${key}`);

	return {
		breach: world.invariants.breach,
		hash: world.traceHash(),
		simulatedMs: world.clock.monotonicMs(),
		events: world.eventCount,
		elections: world.invariants.electionCount,
		acknowledgedWrites: histories.acknowledgedWrites,
		lockGrants: locks.grantCount,
		entries: world.invariants.appliedCount,
	};
}

function agreed(world: EtcdWorld): boolean {
	const states = world.servers.map(({ log }) => log?.state());
	if (!world.servers.every(({ isUp }) => isUp)) return false;
	return world.leader !== undefined && new Set(states.map((state) => state?.appliedIndex)).size === 1;
}

function described(world: EtcdWorld): string {
	return world.servers
		.map(({ id, log }) => {
			const state = log?.state();
			return `${id} ${state?.role} t${state?.term} ${state?.appliedIndex}/${state?.lastIndex}`;
		})
		.join(", ");
}
