// Keeps the list of rivals in an owner record: the services that were refused an address while its owner had instances.
// Such a service is often a staging copy with production's labels, so the address never moves to it by itself.

import { externalNode } from "../../protocol/routes/index.ts";
import type { Claim } from "./labels.ts";
import type { Owner, Route } from "./types.ts";

/** Limits the names that a record keeps after they have gone, because services can have ever new names. */
const absentNamesMax = 100;

/** Returns the list with the `present` names added. The order changes only if a name is new. */
export function remember(listed: readonly string[], present: readonly string[]): readonly string[] {
	if (present.every((name) => listed.includes(name))) return listed;
	return [...listed.filter((name) => !present.includes(name)).slice(-absentNamesMax), ...new Set(present)];
}

/** Returns the record of a route that has instances, with the rivals of the stored record and the refused services. */
export function recordRivals(owner: Owner, stored: Owner | undefined, route: Route, refused: readonly Claim[]): Owner {
	if (refused.length === 0 && stored?.Rivals === undefined) return owner;
	const { Rivals: _, HasExpired, ...plain } = owner;

	// A primary has its own rules of succession. A host outside Docker leaves only if the user removes its route.
	if (route.primary !== undefined || route.claims[0]?.instance.Node === externalNode) return plain;

	const refusedNames = refused.map(({ instance }) => instance.Name);
	const Rivals = remember(stored?.Rivals ?? [], refusedNames).filter((name) => name !== owner.Service);
	return Rivals.length === 0 ? plain : { ...plain, Rivals };
}

/** Returns the record that remains when its route has expired, or undefined if it has nothing to remember. */
export function afterExpiry(stored: Owner | undefined): Owner | undefined {
	return stored?.Rivals === undefined ? undefined : { ...stored, HasExpired: true };
}
