import type { Client } from "../../client/index.ts";
import type { Activity, Clock } from "../../lib/env/index.ts";
import type { Logger } from "../../lib/log/index.ts";
import { holdSecondsDefault } from "../options/hold.ts";
import { ownedAddress } from "../routes/ownership.ts";
import { routeMapKey } from "../routes/table.ts";
import type { Owner, RouteTable } from "../routes/types.ts";
import type { LocalView } from "../sources/local-containers.ts";
import { placeOfKey, readOwners } from "../sources/owner-records.ts";

const pollMs = 1_000;
/**
 * When a container is recreated, it is removed before its replacement appears, so we wait before freeing its name. The
 * wait is this fraction of the route's hold time, for which connections wait for an instance. The rest of that time is
 * left for moving the name to another instance.
 */
const graceFraction = 2 / 3;

interface Dependencies {
	readonly client: Client;
	readonly clock: Clock;
	readonly activity: Activity;
	readonly log: Logger;
	readonly signal: AbortSignal;
	readonly table: () => RouteTable | undefined;
	readonly local: () => LocalView | undefined;
}

/**
 * A route such as `tcp://db.internal` sends all connections to one instance, its primary, which is recorded in the
 * route's owner record in the KV store. A stopped container stays the primary. This loop clears the primary once its
 * container has been removed from this machine, so that another instance can take over. Only the local balancer can do
 * that, because the catalog cannot distinguish removed containers from stopped ones.
 */
export async function releaseRemovedPrimaries(dependencies: Dependencies): Promise<void> {
	const { clock, activity, signal, table, local } = dependencies;
	// When to release each removed primary, by the route's address without its scheme.
	let deadlines = new Map<string, number>();

	for (; !signal.aborted; await activity.pause(pollMs, signal, { hasWork: deadlines.size > 0 })) {
		const nowMs = clock.monotonicMs();
		const previous = deadlines;
		deadlines = new Map();

		for (const [ownedAddressKey, owner] of table()?.owners ?? []) {
			if (!isRemoved(owner, local())) continue;

			const route = table()?.routes.get(routeMapKey(ownedAddress(owner)));
			const graceMs = Math.max(route?.options.hold ?? 0, holdSecondsDefault) * 1000 * graceFraction;
			const deadlineMs = previous.get(ownedAddressKey) ?? nowMs + graceMs;
			deadlines.set(ownedAddressKey, deadlineMs);
			if (nowMs >= deadlineMs) await releasePrimary(ownedAddressKey, route !== undefined, dependencies);
		}
	}
}

/**
 * Returns whether the primary is a container on this machine that Docker no longer lists. If the list is unknown, it
 * returns false.
 */
function isRemoved({ Primary: primary }: Owner, local: LocalView | undefined): boolean {
	if (!primary?.IsContainer || primary.Node !== local?.node) return false;
	return local.existing?.includes(primary.Name) === false;
}

/** Removes the primary from an owner record, after checking the current record again. */
async function releasePrimary(
	ownedAddressKey: string,
	hasRoute: boolean,
	{ client, local, log, signal }: Dependencies,
): Promise<void> {
	const record = (await readOwners(client, { signal })).find(({ key }) => placeOfKey(key) === ownedAddressKey);
	if (record === undefined || !isRemoved(record.owner, local())) return;

	// If the route no longer exists, delete the whole record, because a record without a primary would bring the route
	// back.
	const { key, cas } = record;
	const { Primary: primary, ...owner } = record.owner;
	const isWritten = await (hasRoute
		? client.kv.put(key, JSON.stringify(owner), { cas, signal })
		: client.kv.delete(key, { cas, signal }));
	if (isWritten) log.info(`routes: ${owner.Address} is now free, because the container ${primary?.Name} was removed`);
}
