// `tcp://NAME.internal` is often a database, whose instances have different data. These functions choose the primary:
// the one instance that all machines use. Once the primary is stored in the address's owner record, it is pinned, and
// stays the primary even while it is stopped.

import { isDeepStrictEqual } from "node:util";
import { containerKey } from "../../lib/catalog/container-instances.ts";
import type { RouteInstance } from "./instance.ts";
import type { Claim } from "./labels.ts";
import type { Owner, Primary, Route } from "./types.ts";

export function toPrimary({ Node, ID, Meta }: Pick<RouteInstance, "Node" | "ID" | "Meta">): Primary {
	const container = Meta[containerKey]?.split(":").at(-1);
	return { Node, Name: container ?? ID, IsContainer: container !== undefined };
}

export function findPrimary(claims: readonly Claim[], primary: Primary | undefined): Claim | undefined {
	return primary && claims.find(({ instance }) => isDeepStrictEqual(toPrimary(instance), primary));
}

/** Returns whether `ROUTE_FAILOVER` lets another instance take over, in which case no primary is pinned. */
export const failsOver = (claims: readonly Claim[]) => claims.some(({ options }) => options.failover);

/** Returns the recorded primary, unless it has given up its role by setting its weight to 0 or by being removed. */
export function pinnedPrimary(claims: readonly Claim[], recorded: Owner | undefined): Primary | undefined {
	const primary = recorded?.Primary;
	if (primary === undefined || failsOver(claims)) return undefined;

	const claim = findPrimary(claims, primary);
	// A container also leaves the catalog when it merely stops, whereas any other instance only leaves when it is
	// removed.
	const staysPrimary = claim === undefined ? primary.IsContainer : claim.options.weight !== 0;
	return staysPrimary ? primary : undefined;
}

/**
 * Returns the instance that was registered first and whose weight is not 0. It is the primary as long as none is
 * pinned.
 */
export function firstPrimary(claims: readonly Claim[]): Primary | undefined {
	const instances = claims.flatMap(({ instance, options }) => (options.weight === 0 ? [] : instance));
	const [oldest] = instances.sort((a, b) => a.CreateIndex - b.CreateIndex || (a.ID < b.ID ? -1 : 1));
	return oldest && toPrimary(oldest);
}

/**
 * Returns the primary to record for a route with instances. An instance that has never worked is not recorded, because
 * it has no data to protect.
 */
export function primaryToRecord({ claims, primary }: Route, pinned: Primary | undefined): Primary | undefined {
	if (primary === undefined || failsOver(claims)) return undefined;
	if (pinned !== undefined) return pinned;

	const instance = findPrimary(claims, primary)?.instance;
	const isBroken = instance?.Status === "critical" || instance?.Link?.way === "down";
	return isBroken ? undefined : primary;
}

export function describePin({ Name, Node }: Primary): string {
	return `the name stays with ${Name}@${Node} until that container or machine is removed; to switch to another instance, use "disco routes move"`;
}
