import type { Client } from "../../client/index.ts";
import type { Activity, Clock } from "../../lib/env/index.ts";
import type { Logger } from "../../lib/log/index.ts";
import { atNode } from "../../protocol/catalog/instance-name.ts";
import { holdSecondsDefault } from "../options/hold.ts";
import { instanceName } from "../routes/instance.ts";
import { ownedAddress, placeName } from "../routes/ownership.ts";
import { primaryName } from "../routes/primary.ts";
import { afterRemoval, withStandbys } from "../routes/succession.ts";
import { routeMapKey } from "../routes/table.ts";
import type { Owner, Primary, RouteTable } from "../routes/types.ts";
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

/** The facts that this balancer has gathered about one primary. All names have the form of `instanceName`. */
interface History {
	/**
	 * The containers of this machine and the standbys that were last seen together with the primary. It is undefined if
	 * the primary was already gone at the first look.
	 */
	readonly contemporaries: ReadonlySet<string> | undefined;
	/** Set while Docker does not list the primary. */
	readonly missingSinceMs?: number;
}

/**
 * A route such as `tcp://db.internal` sends all connections to one instance, its primary, which is recorded in the
 * route's owner record in the KV store. For the primaries on this machine, this loop records what the catalog cannot
 * show: that the container was removed and not just stopped, and which containers have existed next to it.
 */
export async function watchLocalPrimaries(dependencies: Dependencies): Promise<void> {
	const { clock, signal } = dependencies;
	let histories = new Map<string, History>();

	while (!signal.aborted) {
		const [table, local, nowMs] = [dependencies.table(), dependencies.local(), clock.monotonicMs()];
		const previous = histories;
		histories = new Map();
		let hasWork = false;

		for (const [place, owner] of table?.owners ?? []) {
			const { Primary: primary } = owner;
			if (!primary?.IsContainer || primary.Node !== local?.node || table === undefined) continue;

			const key = `${place} ${primary.Name}`;
			const history = updateHistory(previous.get(key), owner, primary, local, nowMs);
			histories.set(key, history);
			hasWork ||= history.missingSinceMs !== undefined && !owner.IsPrimaryRemoved;

			const revise = (record: Owner) => reviseRecord(record, history, table, nowMs);
			const hasRoute = table.routes.has(routeMapKey(ownedAddress(owner)));
			if (revise(owner) !== owner) await writeRecord(place, primary, revise, hasRoute, dependencies);
		}

		const isCurrent = dependencies.table() === table && dependencies.local() === local;
		if (isCurrent && !signal.aborted) await waitForEvent(hasWork, dependencies);
	}
}

function updateHistory(
	last: History | undefined,
	{ Standbys = [] }: Owner,
	primary: Primary,
	{ node, existing, services }: LocalView,
	nowMs: number,
): History {
	const name = primaryName(primary);
	const running = [...services.values()].map(({ id, meta }) => instanceName({ Node: node, ID: id, Meta: meta }));
	const listed = existing?.map((container) => atNode(container, node));

	// Docker's list lags behind the running containers, so only names in the same list have existed at the same time.
	const lists = [running, listed ?? []].filter((names) => names.includes(name));
	if (lists.length > 0) {
		const earlier = [...(last?.contemporaries ?? [])].filter((each) => running.includes(each));
		return { contemporaries: new Set([...Standbys, ...earlier, ...lists.flat()]) };
	}

	const contemporaries = last?.contemporaries;
	if (listed === undefined) return { contemporaries };
	return { contemporaries, missingSinceMs: last?.missingSinceMs ?? nowMs };
}

/** Returns the record as it should be, or the same object if it needs no change. */
function reviseRecord(
	owner: Owner,
	{ contemporaries, missingSinceMs }: History,
	table: RouteTable,
	nowMs: number,
): Owner {
	const address = ownedAddress(owner);
	const route = table.routes.get(routeMapKey(address));
	const rivals = table.refused.filter((claim) => claim.address && placeName(claim.address) === placeName(address));
	const claimants = [...(route?.claims ?? []), ...rivals].map(({ instance }) => instanceName(instance));

	if (missingSinceMs === undefined) {
		// Either Docker's list is unknown, or the primary exists, perhaps again after a removal.
		if (contemporaries === undefined) return owner;
		const { IsPrimaryRemoved, ...returned } = owner;
		return withStandbys(
			IsPrimaryRemoved ? returned : owner,
			claimants.filter((name) => contemporaries.has(name)),
		);
	}

	const graceMs = Math.max(route?.options.hold ?? 0, holdSecondsDefault) * 1000 * graceFraction;
	if (owner.IsPrimaryRemoved || nowMs < missingSinceMs + graceMs) return owner;

	// The balancers have also listed the instances that started after the removal, because they did not know of it. If
	// the order of events is unknown, every instance counts as a standby.
	const { Standbys = [], ...rest } = owner;
	const standbys = [...Standbys, ...claimants].filter((name) => contemporaries?.has(name) ?? true);
	return afterRemoval(withStandbys(rest, standbys));
}

/** Applies `revise` to the stored record, unless that has another primary by now. A lost write is repeated later. */
async function writeRecord(
	place: string,
	primary: Primary,
	revise: (owner: Owner) => Owner,
	hasRoute: boolean,
	{ client, local, log, signal }: Dependencies,
): Promise<void> {
	const record = (await readOwners(client, { signal })).find(({ key }) => placeOfKey(key) === place);
	if (record?.owner.Primary === undefined || primaryName(record.owner.Primary) !== primaryName(primary)) return;

	const { key, cas } = record;
	const owner = revise(record.owner);
	const isFree = owner.Primary === undefined;
	const hasReturned = (isFree || owner.IsPrimaryRemoved) && local()?.existing?.includes(primary.Name) !== false;
	if (owner === record.owner || hasReturned) return;

	// If the route no longer exists, delete the whole record, because a record without a primary would bring the route
	// back.
	const isWritten = await (isFree && !hasRoute
		? client.kv.delete(key, { cas, signal })
		: client.kv.put(key, JSON.stringify(owner), { cas, signal }));
	if (!isWritten) return;

	if (isFree) log.info(`routes: ${owner.Address} is now free, because the container ${primary.Name} was removed`);
	else if (owner.IsPrimaryRemoved)
		log.info(
			`routes: the container ${primary.Name} was removed, and ${owner.Address} does not move to its standbys; to use one, run "disco routes move"`,
		);
}

/** Waits for the next poll. An event ends the wait, because two containers may run together only briefly. */
async function waitForEvent(hasWork: boolean, { activity, signal }: Dependencies): Promise<void> {
	const wake = new AbortController();
	const abort = () => wake.abort();
	const unsubscribe = activity.onNextEvent(abort);
	signal.addEventListener("abort", abort);

	await activity.pause(pollMs, wake.signal, { hasWork });
	unsubscribe();
	signal.removeEventListener("abort", abort);
}
