import type { Client } from "../../../client/index.ts";
import type { Activity, Clock } from "../../../lib/env/index.ts";
import type { Logger } from "../../../lib/log/index.ts";
import { holdSecondsDefault } from "../options/hold.ts";
import { ownedAddress } from "../routes/ownership.ts";
import { routeMapKey } from "../routes/table.ts";
import type { Owner, RouteTable } from "../routes/types.ts";
import type { LocalView } from "../sources/local-containers.ts";
import { placeOfKey, readOwners } from "../sources/owner-records.ts";

const poll = { activeMs: 1_000, idleMs: 60_000 };
/**
 * An update removes a container before its successor takes over the name. This share of the hold time allows for that
 * gap, and the rest is left for moving the name.
 */
const graceShare = 2 / 3;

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
 * Frees the internal names of containers that were removed from this machine. The catalog cannot distinguish removed
 * containers from stopped ones, which keep their names.
 */
export async function releaseRemovedPrimaries(dependencies: Dependencies): Promise<void> {
	const { clock, activity, signal, table, local } = dependencies;
	let deadlines = new Map<string, number>();

	for (; !signal.aborted; await activity.pause(poll, signal, deadlines.size > 0)) {
		const nowMs = clock.monotonicMs();
		const previous = deadlines;
		deadlines = new Map();

		for (const [place, owner] of table()?.owners ?? []) {
			if (!isRemoved(owner, local())) continue;

			const route = table()?.routes.get(routeMapKey(ownedAddress(owner)));
			const graceMs = Math.max(route?.options.hold ?? 0, holdSecondsDefault) * 1000 * graceShare;
			const deadlineMs = previous.get(place) ?? nowMs + graceMs;
			deadlines.set(place, deadlineMs);
			if (nowMs >= deadlineMs) await release(place, route !== undefined, dependencies);
		}
	}
}

function isRemoved({ Primary: primary }: Owner, local: LocalView | undefined): boolean {
	if (!primary?.IsContainer || primary.Node !== local?.node) return false;
	return local.existing?.includes(primary.Name) === false;
}

async function release(place: string, hasRoute: boolean, { client, local, log, signal }: Dependencies): Promise<void> {
	const record = (await readOwners(client, { signal })).find(({ key }) => placeOfKey(key) === place);
	if (record === undefined || !isRemoved(record.owner, local())) return;

	// If the route has expired, delete the record, because a record without a primary would bring the route back.
	const { key, cas } = record;
	const { Primary: primary, ...owner } = record.owner;
	const isWritten = await (hasRoute
		? client.kv.put(key, JSON.stringify(owner), { cas, signal })
		: client.kv.delete(key, { cas, signal }));
	if (isWritten) log.info(`routes: ${owner.Address} is now free, because the container ${primary?.Name} was removed`);
}
