import { accessGuest } from "./access.ts";
import { cachedResponsesGuest } from "./cached-answers.ts";
import type { Cluster } from "./cluster.ts";
import type { MakeGuest } from "./guests.ts";
import { memberChangesGuest } from "./member-changes.ts";
import { transfersGuest } from "./transfers.ts";

/** Workloads that work with any log engine. Most of them make a run about 50% slower, so each seed uses at most one. */
const guests: readonly MakeGuest[] = [
	(world) => accessGuest(world),
	(world) => cachedResponsesGuest(world),
	(world) => transfersGuest(world),
];

/** Returns the additional workloads for a seed when the servers keep their log in etcd. */
export function guestsOnEtcd(seed: number): readonly MakeGuest[] {
	return guests.slice(seed % (guests.length + 1)).slice(0, 1);
}

/** Returns the additional workloads for a seed when the servers use Raft. */
export function guestsOf(seed: number): readonly MakeGuest<Cluster>[] {
	return seed % 3 === 0 ? [...guestsOnEtcd(seed), memberChangesGuest] : guestsOnEtcd(seed);
}
