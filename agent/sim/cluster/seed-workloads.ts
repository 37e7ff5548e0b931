import { accessWorkload } from "./access.ts";
import { cachedResponsesWorkload } from "./cached-responses.ts";
import type { Cluster } from "./cluster.ts";
import { memberChangesWorkload } from "./member-changes.ts";
import { transfersWorkload } from "./transfers.ts";
import type { WorkloadFactory } from "./workloads.ts";

/** Workloads that work with any log engine. Most of them make a run about 50% slower, so each seed uses at most one. */
const workloads: readonly WorkloadFactory[] = [
	(world) => accessWorkload(world),
	(world) => cachedResponsesWorkload(world),
	(world) => transfersWorkload(world),
];

/**
 * Returns the additional workloads for a seed when the servers keep their log in etcd. Consecutive seeds cycle through
 * the list, and then one seed has none.
 */
export function pickEtcdWorkloads(seed: number): readonly WorkloadFactory[] {
	return workloads.slice(seed % (workloads.length + 1)).slice(0, 1);
}

/** Returns the additional workloads for a seed when the servers use Raft. */
export function pickRaftWorkloads(seed: number): readonly WorkloadFactory<Cluster>[] {
	return seed % 3 === 0 ? [...pickEtcdWorkloads(seed), memberChangesWorkload] : pickEtcdWorkloads(seed);
}
