import { isDeepStrictEqual } from "node:util";
import type { Claim } from "./labels.ts";
import { hostOfPlace, placeName } from "./ownership.ts";
import { backendNumbersByKey, buildTable, type TableInput } from "./table.ts";
import type { Owner, Route, RouteTable } from "./types.ts";

/**
 * The input for a table. `numbers` and `backendCount` are used only for the first table, because later ones take them
 * from their predecessor.
 */
export type UpdateInput = Omit<TableInput, "previous" | "claims"> & { readonly claims: readonly Claim[] };

/** A table, with the data that the next update needs. */
export interface TableState {
	readonly input: UpdateInput;
	readonly table: RouteTable;
	/** The backend number of each route and forward auth service. */
	readonly numbers: ReadonlyMap<string, number>;
	/** The places (addresses without their scheme) that must be decided again on every update; see `unsettledPlaces`. */
	readonly unsettled: readonly string[];
}

/**
 * Returns the same table as `buildTable` would, but incrementally. The routes of one host never depend on another host,
 * so it rebuilds only the hosts that a change affects. It is a pure function.
 */
export function updateTable(input: UpdateInput, last: TableState | undefined): TableState {
	return last !== undefined && hasSameRules(input, last.input) ? rebuildChanged(input, last) : rebuildAll(input, last);
}

function hasSameRules({ records, settings }: UpdateInput, last: UpdateInput): boolean {
	const { users, reserved } = last.records;
	return records.users === users && records.reserved === reserved && isDeepStrictEqual(settings, last.settings);
}

function rebuildAll(input: UpdateInput, last: TableState | undefined): TableState {
	const fromLastTable = last && {
		previous: last.table.routes,
		numbers: last.numbers,
		backendCount: last.table.backendCount,
	};
	const table = buildTable({ ...input, previous: new Map(), ...fromLastTable });
	return { input, table, numbers: backendNumbersByKey(table), unsettled: unsettledPlaces(table) };
}

function rebuildChanged(input: UpdateInput, last: TableState): TableState {
	const { table } = last;

	// Find the affected hosts, with their claims and routes.
	const places = findAffectedPlaces(input, last);
	const hosts = new Set([...places].map(hostOfPlace));
	const claims = input.claims.filter(({ address }) => address === undefined || hosts.has(address.host));
	const { affectedRoutes, otherRoutes: routes } = partitionRoutes(table, hosts);

	// The owners of their places are decided again, starting from the stored owner records.
	const recordedOwners = new Map<string, Owner>();
	const owners = new Map(table.owners);
	for (const place of [...places, ...placeNames([...claims, ...affectedRoutes.values()])]) {
		const owner = input.records.owners.get(place);
		if (owner !== undefined) recordedOwners.set(place, owner);
		owners.delete(place);
	}

	// Build a table for these hosts only.
	const numbers = new Map(last.numbers);
	const rebuilt = buildTable({
		...input,
		claims,
		records: { ...input.records, owners: recordedOwners },
		previous: affectedRoutes,
		numbers,
		backendCount: table.backendCount,
	});

	// Merge it with the unaffected hosts.
	for (const [key, route] of rebuilt.routes) routes.set(key, route);
	for (const [place, owner] of rebuilt.owners) owners.set(place, owner);
	for (const key of backendNumbersByKey({ ...table, routes: affectedRoutes }).keys()) numbers.delete(key);
	for (const [key, number] of backendNumbersByKey(rebuilt)) numbers.set(key, number);
	return { input, table: { ...rebuilt, routes, owners }, numbers, unsettled: unsettledPlaces(rebuilt) };
}

/** Returns the places that are unsettled, whose claims have changed, or whose owner record the last table lacks. */
function findAffectedPlaces(input: UpdateInput, last: TableState): ReadonlySet<string> {
	const places = new Set([...last.unsettled, ...placeNames(changedClaims(last.input.claims, input.claims))]);
	for (const place of input.records.owners.keys()) if (!last.table.owners.has(place)) places.add(place);
	return places;
}

/** Splits a table's routes into two new maps: the routes of the affected hosts, and all others. */
function partitionRoutes(table: RouteTable, affectedHosts: ReadonlySet<string>) {
	const affectedRoutes = new Map<string, Route>();
	const otherRoutes = new Map<string, Route>();
	for (const route of table.routes.values()) {
		if (affectedHosts.has(route.address.host)) affectedRoutes.set(route.key, route);
		else otherRoutes.set(route.key, route);
	}
	return { affectedRoutes, otherRoutes };
}

/**
 * Returns the places that must be rebuilt even if their claims have not changed. Some depend on the time or on their
 * recorded owner. The others contribute to the table's `refused` and `authServices`, which are taken entirely from the
 * rebuilt part.
 */
function unsettledPlaces({ routes, refused, owners }: RouteTable): readonly string[] {
	const all = [...routes.values()];
	const served = new Set(placeNames(all));
	return [
		...placeNames(refused),
		...placeNames(all.filter(({ vacantSinceMs, options }) => vacantSinceMs !== undefined || options.forwardAuth)),
		...placeNames(all.filter(({ primary }) => primary !== undefined)),
		...[...owners.keys()].filter((place) => !served.has(place)),
	];
}

function placeNames(items: readonly Pick<Claim, "address">[]): readonly string[] {
	return items.flatMap(({ address }) => (address === undefined ? [] : placeName(address)));
}

/**
 * Returns the claims that are in only one of the lists. The lists usually differ in a single short range, so their
 * common start and end are skipped first.
 */
function changedClaims(before: readonly Claim[], now: readonly Claim[]): readonly Claim[] {
	const shorterLength = Math.min(before.length, now.length);
	let [head, tail] = [0, 0];
	while (head < shorterLength && before[head] === now[head]) head++;
	while (head + tail < shorterLength && before.at(-1 - tail) === now.at(-1 - tail)) tail++;

	const removed = new Set(before.slice(head, before.length - tail));
	// A claim that has only moved is deleted from `removed`, and does not count as added either.
	const added = now.slice(head, now.length - tail).filter((claim) => !removed.delete(claim));
	return [...removed, ...added];
}
