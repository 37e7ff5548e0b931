import type { EtcdClient } from "../../etcd/index.ts";
import { Client, KeyHistories, readKey, runKeyClient } from "../cluster/clients.ts";
import { checkStoresEqual } from "../cluster/compare-stores.ts";
import { isLinearizable } from "../cluster/linearizability.ts";
import { LockHistory, runLockClient } from "../cluster/lock-clients.ts";
import { registerNode } from "../cluster/register-node.ts";
import type { RunResult } from "../cluster/run.ts";
import type { WorkloadFactory } from "../cluster/workloads.ts";
import { clearFaults, injectFaults } from "./fault-injection.ts";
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
	workloads = [],
	faults = injectFaults,
	sabotage,
}: {
	readonly seed: number;
	/** Additional workloads. */
	readonly workloads?: readonly WorkloadFactory[];
	/** Injects faults until `shouldStop` returns true (default: random faults at random times). */
	readonly faults?: (world: EtcdWorld, shouldStop: () => boolean) => Promise<void>;
	/** Plants a bug in the etcd client, to check that the simulation finds it. */
	readonly sabotage?: (client: EtcdClient) => EtcdClient;
}): Promise<RunResult> {
	// Do not collect stack traces. Those of rejected requests are never used, and cost more than the requests themselves.
	Error.stackTraceLimit = 0;

	const world = new EtcdWorld({ seed, serverCount: 3 }, sabotage);
	world.workloads = workloads.map((create) => create(world));
	const histories = new KeyHistories();
	const locks = new LockHistory(world);
	let isChecked = false;

	// Run the clients while faults are injected.
	void (async () => {
		for (const server of world.servers) server.boot();
		await registerNode(world);

		const shouldStop = () => world.clock.monotonicMs() >= faultsMs;
		await Promise.all([
			...["a", "b", "c"].map((name) => runKeyClient(new Client(world, name), histories, keys, shouldStop)),
			...["d", "e", "f"].map((name) => runLockClient(new Client(world, name), locks, shouldStop)),
			faults(world, shouldStop),
			...world.workloads.map(({ work }) => work?.(shouldStop)),
		]);
	})();
	await world.run(faultsMs);

	// Clear the faults, wait for the servers to converge, and check their state.
	clearFaults(world);
	void (async () => {
		await world.sleep(3_000);
		clearFaults(world);

		const reader = new Client(world, "r");
		for (const key of keys)
			if ((await readKey(reader, histories, key, 100)) === undefined)
				world.invariants.reportViolation(`liveness: no response to a read of ${key}`);

		while (!hasConverged(world)) await world.sleep(200);
		checkStoresEqual(world);
		for (const { verify } of world.workloads) await verify?.();
		isChecked = true;
	})();

	for (let waitedMs = 0; waitedMs < settlingMs && !isChecked; waitedMs += 500) await world.run(500);
	if (!isChecked)
		world.invariants.reportViolation(
			`liveness: the servers did not converge after the last fault: ${describeServers(world)}`,
		);

	for (const [key, history] of histories.entries())
		if (!isLinearizable(history)) world.invariants.reportViolation(`linearizability: ${key}`);

	return {
		violation: world.invariants.violation,
		hash: world.traceHash(),
		simulatedMs: world.clock.monotonicMs(),
		events: world.eventCount,
		elections: world.invariants.electionCount,
		acknowledgedWrites: histories.acknowledgedWrites,
		lockGrants: locks.grantCount,
		entries: world.invariants.appliedCount,
	};
}

function hasConverged(world: EtcdWorld): boolean {
	const states = world.servers.map(({ log }) => log?.state());
	if (!world.servers.every(({ isUp }) => isUp)) return false;
	return world.leader !== undefined && new Set(states.map((state) => state?.appliedIndex)).size === 1;
}

function describeServers(world: EtcdWorld): string {
	return world.servers
		.map(({ id, log }) => {
			const state = log?.state();
			return `${id} ${state?.role} t${state?.term} ${state?.appliedIndex}/${state?.lastIndex}`;
		})
		.join(", ");
}
