// Keeps the list of standbys in an owner record: the instances that have claimed an internal TCP name while its primary
// existed. They have other data than the primary, so the name never moves to them by itself.

import { instanceName } from "./instance.ts";
import type { Claim } from "./labels.ts";
import { isPrimaryRemoved, primaryName, toPrimary } from "./primary.ts";
import type { Owner, Primary } from "./types.ts";

/** Limits the standbys that a record keeps after they have gone, because containers can have ever new names. */
const absentStandbysMax = 100;

/** Returns the record with these additional standbys, or the same object if it already has them. */
export function withStandbys(owner: Owner, names: readonly string[]): Owner {
	const { Primary: primary, Standbys: listed = [] } = owner;
	if (primary === undefined) return owner;

	const added = [...new Set(names)].filter((name) => name !== primaryName(primary) && !listed.includes(name));
	if (added.length === 0) return owner;

	const forgotten = listed.filter((name) => !names.includes(name)).slice(0, -absentStandbysMax);
	return { ...owner, Standbys: [...listed.filter((name) => !forgotten.includes(name)), ...added] };
}

/**
 * Adds the instances that claim the address to the standbys, unless the primary was removed. It leaves out the
 * containers on the primary's own machine, because only Docker knows whether such a container has replaced the primary
 * (balancer/inside/local-primaries.ts).
 */
export function recordStandbys(owner: Owner, claims: readonly Claim[]): Owner {
	const { Primary: primary } = owner;
	if (primary === undefined || isPrimaryRemoved(claims, owner)) return owner;

	const others = claims.map(({ instance }) => instance).filter((each) => !sharesDocker(toPrimary(each), primary));
	return withStandbys(owner, others.map(instanceName));
}

function sharesDocker(one: Primary, other: Primary): boolean {
	return one.IsContainer && other.IsContainer && one.Node === other.Node;
}

/**
 * Returns the record for the time after the primary's removal. Without standbys, nothing has to be remembered, and the
 * record has no primary any more.
 */
export function afterRemoval(owner: Owner): Owner {
	const { Primary, Standbys = [], IsPrimaryRemoved, ...unpinned } = owner;
	return Standbys.length === 0 ? unpinned : { ...owner, IsPrimaryRemoved: true };
}
