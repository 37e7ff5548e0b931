import { type RunResult, runCluster } from "./run.ts";
import { pickRaftWorkloads } from "./seed-workloads.ts";

/**
 * Runs the cluster simulation for a seed. All multi-seed tests and commands use this function, so that a given seed
 * always produces the same run.
 */
export function runSeed(seed: number): Promise<RunResult> {
	return runCluster({ seed, workloads: pickRaftWorkloads(seed) });
}
