import { restoreConfiguration } from "./change-members.ts";
import { Client, KeyHistories, keyClient, readKey } from "./clients.ts";
import { Cluster } from "./cluster.ts";
import { replaceDisk } from "./disk-faults.ts";
import { calm, mischief } from "./fault-injection.ts";
import type { MakeGuest } from "./guests.ts";
import { judgeStores } from "./judge-stores.ts";
import { isLinearizable } from "./linearizability.ts";
import { LockHistory, lockClient } from "./lock-clients.ts";
import { registerNode } from "./register-node.ts";
import type { Sabotage } from "./world.ts";

const keys = ["k1", "k2", "k3"] as const;
/** Time that the servers have to converge after the last fault. */
const settlingMs = 30_000;
/** The simulation advances in steps of this length, so a run stops at most this long after a violation. */
const stepMs = 500;

export interface RunResult {
	/** The first violation, or undefined. */
	readonly breach: string | undefined;
	readonly hash: string;
	readonly simulatedMs: number;
	readonly events: number;
	readonly elections: number;
	readonly acknowledgedWrites: number;
	readonly lockGrants: number;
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
	/** Same as in `WorldOptions`. */
	readonly beginnerCount?: number;
	/** Additional workloads. */
	readonly guests?: readonly MakeGuest<Cluster>[];
	/** Runs in parallel with clients and faults. */
	readonly alongside?: (world: Cluster, ends: () => boolean) => Promise<void>;
	readonly sabotage?: Sabotage;
	readonly appendEntriesMax?: number | undefined;
	/** Injects faults until `shouldStop` returns true (default: random faults at random times). */
	readonly faults?: (world: Cluster, ends: () => boolean) => Promise<void>;
}): Promise<RunResult> {
	// Do not collect stack traces. Those of rejected requests are never used, and cost more than the requests themselves.
	Error.stackTraceLimit = 0;

	const { seed, serverCount = 5, faultsMs = 60_000, beginnerCount = serverCount, alongside } = options;
	const { guests = [], sabotage, appendEntriesMax, faults = mischief } = options;
	const world = new Cluster({
		seed,
		serverCount,
		beginnerCount,
		sabotage,
		appendEntriesMax,
	});
	world.guests = guests.map((make) => make(world));

	const histories = new KeyHistories();
	const locks = new LockHistory(world);
	let judged = false;

	// Run the clients while faults are injected.
	void (async () => {
		for (const [at, server] of world.servers.entries()) server.boot(at < beginnerCount);
		await registerNode(world);

		const ends = () => world.clock.monotonicMs() >= faultsMs;
		const work = [
			...["a", "b", "c"].map((name) => keyClient(new Client(world, name), histories, keys, ends)),
			...["d", "e", "f"].map((name) => lockClient(new Client(world, name), locks, ends)),
			faults(world, ends),
			...world.guests.map(({ work }) => work?.(ends)),
			...(alongside === undefined ? [] : [alongside(world, ends)]),
		];
		await Promise.all(work);
	})();

	const isBroken = () => world.invariants.breach !== undefined;
	while (world.clock.monotonicMs() < faultsMs && !isBroken()) await world.run(stepMs);

	// Clear the faults, wait for the servers to converge, and check their state.
	calm(world);
	void (async () => {
		await world.sleep(3_000);
		calm(world);
		await restoreConfiguration(world);

		const reader = new Client(world, "r");
		for (const key of keys)
			if ((await readKey(reader, histories, key, 100)) === undefined)
				world.invariants.broken(`liveness: no response to a read of ${key}`);

		while (!agreed(world)) {
			// A running server can discover earlier disk damage at any time, and then fails its final restart.
			for (const server of world.servers) if (server.refusesToStart) void replaceDisk(world, server);
			// A removal that was requested during the faults can still succeed afterwards.
			if (world.leader !== undefined) await restoreConfiguration(world);
			await world.sleep(200);
		}

		await judgeStates(world);
		for (const { judge } of world.guests) await judge?.();
		judged = true;
	})();

	for (let waitedMs = 0; waitedMs < settlingMs && !judged && !isBroken(); waitedMs += stepMs) await world.run(stepMs);
	if (!judged && !isBroken())
		world.invariants.broken(
			`liveness: the servers did not converge within ${settlingMs} ms of the last fault: ${told(world)}`,
		);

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

function agreed(world: Cluster): boolean {
	const states = world.servers.map(({ log }) => log?.state());
	const [first] = states;
	return (
		world.leader !== undefined &&
		states.every(
			(state) => state !== undefined && state.lastIndex === first?.lastIndex && state.appliedIndex === state.lastIndex,
		)
	);
}

/** Checks that the state machines are equal, and that the remaining entries of the logs match. */
async function judgeStates(world: Cluster): Promise<void> {
	judgeStores(world);

	const last = world.servers[0]?.log?.state().lastIndex ?? 0;
	for (let index = last; index > 0; index--) {
		const terms = world.servers.map(({ log }) => log?.termAt(index)).filter((term) => term !== undefined);
		if (terms.length === 0) break;
		if (new Set(terms).size > 1) world.invariants.broken(`log matching: entry ${index} has terms ${terms.join(" ")}`);
	}
}

function told(world: Cluster): string {
	return world.servers
		.map(({ id, log, failedWith }) => {
			const state = log?.state();
			return `${id} ${failedWith?.message ?? state?.role} t${state?.term} ${state?.appliedIndex}/${state?.lastIndex}`;
		})
		.join(", ");
}
