// `tcp://NAME.internal` is often a database, whose instances have different data. These functions choose the primary:
// the one instance that all machines use. Once the primary is stored in the address's owner record, it is pinned, and
// stays the primary even while it is stopped. After its removal, only an instance that never stood by can follow it.

import { isDeepStrictEqual } from "node:util";
import { containerKey } from "../../protocol/catalog/container-instances.ts";
import { atNode } from "../../protocol/catalog/instance-name.ts";
import { instanceName, type RouteInstance } from "./instance.ts";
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

/**
 * Returns the recorded primary, unless it has given up its role by setting its weight to 0. A primary that was removed
 * is followed by an instance that never stood by, and stays pinned while only standbys are left.
 */
export function pinnedPrimary(claims: readonly Claim[], recorded: Owner | undefined): Primary | undefined {
	if (recorded?.Primary === undefined || failsOver(claims)) return undefined;
	const { Primary: primary, Standbys: standbys = [] } = recorded;

	const claim = findPrimary(claims, primary);
	if (claim !== undefined) return claim.options.weight === 0 ? undefined : primary;
	if (!isPrimaryRemoved(claims, recorded)) return primary;
	if (standbys.length === 0) return undefined;

	return firstPrimary(claims.filter(({ instance }) => !standbys.includes(instanceName(instance)))) ?? primary;
}

/**
 * A container also leaves the catalog when it merely stops, whereas any other instance only leaves when it is removed.
 */
export function isPrimaryRemoved(claims: readonly Claim[], { Primary: primary, IsPrimaryRemoved }: Owner): boolean {
	return (IsPrimaryRemoved === true || !primary?.IsContainer) && findPrimary(claims, primary) === undefined;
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
export function primaryToRecord(
	{ claims, primary }: Route,
	pinned: Primary | undefined,
	recorded: Primary | undefined,
): Primary | undefined {
	if (primary === undefined || failsOver(claims)) return undefined;
	if (pinned !== undefined && pinned === recorded) return pinned;

	const instance = findPrimary(claims, primary)?.instance;
	const isBroken = instance?.Status === "critical" || instance?.Link?.way === "down";
	// A removed primary stays in the record until its successor works, so that its standbys remain excluded.
	return isBroken ? pinned && recorded : primary;
}

/** Returns the `instanceName` of a primary. */
export function primaryName({ Name, Node }: Primary): string {
	return atNode(Name, Node);
}

export function describePin(primary: Primary): string {
	return `the name stays with ${primaryName(primary)}, because other instances may have different data; start that instance, or switch to another one with "disco routes move"`;
}
