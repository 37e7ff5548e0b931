import { expect } from "vitest";
import { runSeed } from "./run-seed.ts";

/**
 * Number of seeds to run. They are split into odd and even ones, whose test files run in parallel. Setting
 * DISCO_EXPLORE runs many more.
 */
const seedCount = process.env["DISCO_EXPLORE"] === undefined ? Number(process.env["SIM_SEEDS"] ?? 8) : 10_000;

/**
 * Runs every other seed, starting at `first`. Fails at the first violation and prints the command that reproduces the
 * run.
 */
export async function runSeeds(first: 1 | 2): Promise<void> {
	const totals = { seeds: 0, elections: 0, acknowledgedWrites: 0, lockGrants: 0, entries: 0 };
	const cpuAtStart = process.cpuUsage();

	for (let seed = first; seed <= seedCount; seed += 2) {
		// Yield, so that the worker can report its progress to the test runner.
		await new Promise((resolve) => setImmediate(resolve));
		const result = await runSeed(seed);
		expect(result.violation, `seed ${seed}; npm run sim -- seeds --seed ${seed} --trace`).toBeUndefined();

		totals.seeds++;
		for (const name of ["elections", "acknowledgedWrites", "lockGrants", "entries"] as const)
			totals[name] += result[name];
	}

	const { user, system } = process.cpuUsage(cpuAtStart);
	process.stdout.write(
		`clusters of 5 servers: ${JSON.stringify(totals)}, ${Math.round((user + system) / 1e6)} s of CPU time\n`,
	);

	// Check that the runs were eventful enough, because a simulation in which nothing happens would find no bugs.
	expect(totals.elections).toBeGreaterThan(5 * totals.seeds);
	expect(totals.acknowledgedWrites).toBeGreaterThan(50 * totals.seeds);
	expect(totals.lockGrants).toBeGreaterThan(totals.seeds);
}
