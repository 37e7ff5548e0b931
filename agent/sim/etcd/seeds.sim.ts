import { expect, it } from "vitest";
import { pickEtcdWorkloads } from "../cluster/seed-workloads.ts";
import { seedsTimeoutMs } from "../timeout.ts";
import { injectLostBatches } from "./lost-batches.ts";
import { runOnEtcd } from "./run.ts";

/** Number of seeds in CI. DISCO_EXPLORE runs many more. */
const seedCount = process.env["DISCO_EXPLORE"] === undefined ? Number(process.env["SIM_SEEDS"] ?? 3) : 5_000;
const only = process.env["SIM_SEED"];

it("servers with their log in etcd lose nothing, apply nothing twice and agree", {
	timeout: seedsTimeoutMs,
}, async () => {
	const sums = { elections: 0, acknowledgedWrites: 0, lockGrants: 0, entries: 0 };
	const begin = process.cpuUsage();
	const seeds = only === undefined ? Array.from({ length: seedCount }, (_, at) => at + 1) : [Number(only)];

	for (const seed of seeds) {
		// Yield, so that the worker can report its progress to the test runner.
		await new Promise((resolve) => setImmediate(resolve));
		if (seed % 1_000 === 0) process.stdout.write(`seed ${seed}\n`);
		const workloads = pickEtcdWorkloads(seed);
		const result = await runOnEtcd({ seed, workloads });
		expect(
			result.violation,
			`seed ${seed}; SIM_SEED=${seed} npx vitest run --project unit agent/sim/etcd`,
		).toBeUndefined();
		if (seed === seeds[0]) expect(await runOnEtcd({ seed, workloads })).toEqual(result);
		for (const name of ["elections", "acknowledgedWrites", "lockGrants", "entries"] as const)
			sums[name] += result[name];
	}

	const { user, system } = process.cpuUsage(begin);
	process.stdout.write(
		`${seeds.length} clusters on etcd: ${JSON.stringify(sums)}, ${Math.round((user + system) / 1e6)} s of CPU time\n`,
	);

	// Check that enough happened: a simulation without events would find no bugs.
	expect(sums.elections).toBeGreaterThan(5 * seeds.length);
	expect(sums.acknowledgedWrites).toBeGreaterThan(50 * seeds.length);
	expect(sums.lockGrants).toBeGreaterThan(seeds.length);
});

it("a server refuses to start without a batch that etcd has lost, and nothing is left out", {
	timeout: seedsTimeoutMs,
}, async () => {
	for (let seed = 1; seed <= Math.ceil(seedCount / 10); seed++) {
		const { violation } = await runOnEtcd({ seed, faults: injectLostBatches });
		expect(violation, `seed ${seed}`).toBeUndefined();
	}
});
