import { accessGuest } from "./access.ts";
import { cachedResponsesGuest } from "./cached-answers.ts";
import type { Cluster } from "./cluster.ts";
import type { MakeGuest } from "./guests.ts";
import { memberChangesGuest } from "./member-changes.ts";
import { transfersGuest } from "./transfers.ts";

/** For servers with any log. Most of them make a run half as expensive again, so a seed has only one. */
const guests: readonly MakeGuest[] = [
	(world) => accessGuest(world),
	(world) => cachedResponsesGuest(world),
	(world) => transfersGuest(world),
];

/** Returns the further clients of a seed, for servers that keep their log in etcd. */
export function guestsOnEtcd(seed: number): readonly MakeGuest[] {
	return guests.slice(seed % (guests.length + 1)).slice(0, 1);
}

/** Returns the further clients of a seed. */
export function guestsOf(seed: number): readonly MakeGuest<Cluster>[] {
	return seed % 3 === 0 ? [...guestsOnEtcd(seed), memberChangesGuest] : guestsOnEtcd(seed);
}
