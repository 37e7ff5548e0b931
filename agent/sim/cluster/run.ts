import { Client, KeyHistories, readKey, runKeyClient } from "./clients.ts";
import { Cluster } from "./cluster.ts";
import { checkStoresEqual } from "./compare-stores.ts";
import { replaceDisk } from "./disk-faults.ts";
import { clearFaults, injectFaults } from "./fault-injection.ts";
import { isLinearizable } from "./linearizability.ts";
import { LockHistory, runLockClient } from "./lock-clients.ts";
import { restoreConfiguration } from "./raft-configuration.ts";
import { registerNode } from "./register-node.ts";
import type { WorkloadFactory } from "./workloads.ts";
import type { Sabotage } from "./world.ts";

const keys = ["k1", "k2", "k3"] as const;
/** Time that the servers have to converge after the last fault. */
const settlingMs = 30_000;
/** The simulation advances in steps of this length, so a run stops at most this long after a violation. */
const stepMs = 500;

export interface RunResult {
	/** The first violation, or undefined. */
	readonly violation: string | undefined;
	/** The hash of all events, which is the same for every run with the same seed. */
	readonly hash: string;
	readonly simulatedMs: number;
	readonly events: number;
	readonly elections: number;
	readonly acknowledgedWrites: number;
	readonly lockGrants: number;
	/** Number of log entries that were applied. */
	readonly entries: number;
}

/**
 * Runs a cluster of servers and clients for a minute with faults, then without faults, and checks everything that
 * happened. Stops soon after the first violation.
 */
export async function runCluster(options: {
	readonly seed: number;
	readonly serverCount?: number;
	readonly faultsMs?: number;
	/** Number of servers that form the cluster at the start; the others wait to be added (default: all). */
	readonly initialServerCount?: number;
	/** Additional workloads. */
	readonly workloads?: readonly WorkloadFactory<Cluster>[];
	/** Runs in parallel with clients and faults. */
	readonly alongside?: (world: Cluster, shouldStop: () => boolean) => Promise<void>;
	readonly sabotage?: Sabotage;
	readonly appendEntriesMax?: number | undefined;
	/** Injects faults until `shouldStop` returns true (default: random faults at random times). */
	readonly faults?: (world: Cluster, shouldStop: () => boolean) => Promise<void>;
}): Promise<RunResult> {
	// Do not collect stack traces. Those of rejected requests are never used, and cost more than the requests themselves.
	Error.stackTraceLimit = 0;

	const { seed, serverCount = 5, faultsMs = 60_000, initialServerCount = serverCount, alongside } = options;
	const { workloads = [], sabotage, appendEntriesMax, faults = injectFaults } = options;
	const world = new Cluster({
		seed,
		serverCount,
		initialServerCount,
		sabotage,
		appendEntriesMax,
	});
	world.workloads = workloads.map((create) => create(world));

	const histories = new KeyHistories();
	const locks = new LockHistory(world);
	let isChecked = false;

	// Run the clients while faults are injected.
	void (async () => {
		for (const [index, server] of world.servers.entries()) server.boot(index < initialServerCount);
		await registerNode(world);

		const shouldStop = () => world.clock.monotonicMs() >= faultsMs;
		const work = [
			...["a", "b", "c"].map((name) => runKeyClient(new Client(world, name), histories, keys, shouldStop)),
			...["d", "e", "f"].map((name) => runLockClient(new Client(world, name), locks, shouldStop)),
			faults(world, shouldStop),
			...world.workloads.map(({ work }) => work?.(shouldStop)),
			...(alongside === undefined ? [] : [alongside(world, shouldStop)]),
		];
		await Promise.all(work);
	})();

	const hasViolation = () => world.invariants.violation !== undefined;
	while (world.clock.monotonicMs() < faultsMs && !hasViolation()) await world.run(stepMs);

	// Clear the faults, wait for the servers to converge, and check their state.
	clearFaults(world);
	void (async () => {
		await world.sleep(3_000);
		clearFaults(world);
		await restoreConfiguration(world);

		const reader = new Client(world, "r");
		for (const key of keys)
			if ((await readKey(reader, histories, key, 100)) === undefined)
				world.invariants.reportViolation(`liveness: no response to a read of ${key}`);

		while (!hasConverged(world)) {
			// A running server can discover earlier disk damage at any time, and then cannot start again without a new disk.
			for (const server of world.servers) if (server.refusesToStart) void replaceDisk(world, server);
			// A removal that was requested during the faults can still succeed afterwards, so keep adding servers back.
			if (world.leader !== undefined) await restoreConfiguration(world);
			await world.sleep(200);
		}

		await checkStatesAndLogs(world);
		for (const { verify } of world.workloads) await verify?.();
		isChecked = true;
	})();

	for (let waitedMs = 0; waitedMs < settlingMs && !isChecked && !hasViolation(); waitedMs += stepMs)
		await world.run(stepMs);
	if (!isChecked && !hasViolation())
		world.invariants.reportViolation(
			`liveness: the servers did not converge within ${settlingMs} ms of the last fault: ${describeServers(world)}`,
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

/** Returns whether there is a leader, and all servers have the same last index and have applied their whole log. */
function hasConverged(world: Cluster): boolean {
	const states = world.servers.map(({ log }) => log?.state());
	const [first] = states;
	return (
		world.leader !== undefined &&
		states.every(
			(state) => state !== undefined && state.lastIndex === first?.lastIndex && state.appliedIndex === state.lastIndex,
		)
	);
}

/**
 * Checks that the state machines are equal, and that the log entries that have not been compacted have the same terms.
 */
async function checkStatesAndLogs(world: Cluster): Promise<void> {
	checkStoresEqual(world);

	const last = world.servers[0]?.log?.state().lastIndex ?? 0;
	for (let index = last; index > 0; index--) {
		const terms = world.servers.map(({ log }) => log?.termAt(index)).filter((term) => term !== undefined);
		if (terms.length === 0) break;
		if (new Set(terms).size > 1)
			world.invariants.reportViolation(`log matching: entry ${index} has terms ${terms.join(" ")}`);
	}
}

function describeServers(world: Cluster): string {
	return world.servers
		.map(({ id, log, failedWith }) => {
			const state = log?.state();
			return `${id} ${failedWith?.message ?? state?.role} t${state?.term} ${state?.appliedIndex}/${state?.lastIndex}`;
		})
		.join(", ");
}
