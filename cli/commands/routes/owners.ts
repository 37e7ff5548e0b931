import { placeName, readOwners } from "../../../balancer/index.ts";
import type { Client } from "../../../client/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { parseRouteAddress, type RouteAddress, routeAddressText } from "../../../lib/routes/index.ts";
import { readVerdict } from "../status/read-verdict.ts";

export const projectFlag = {
	project: { kind: "string", usage: "Compose project, if several projects use the address" },
} as const;

/** Returns the routes that the balancers report at an address, with any scheme. */
export async function readRoutesAt(client: Client, address: RouteAddress, project: string | undefined) {
	const { Routes: routes = [] } = await readVerdict(client, { routes: true });
	return routes.filter(({ Address, Project }) => matchesAddress(Address, address) && (!project || Project === project));
}

function matchesAddress(text: string, address: RouteAddress): boolean {
	return text !== "" && placeName(parseRouteAddress(text)) === placeName(address);
}

/**
 * Removes a route that has no instances left, by deleting its owner record (the KV entry that records which service
 * owns the address). Returns false if no such route exists, or if the record has changed in the meantime.
 */
export async function removeVacantRoute(
	client: Client,
	address: RouteAddress,
	project: string | undefined,
): Promise<boolean> {
	const records = (await readOwners(client)).filter(({ owner }) => matchesAddress(owner.Address, address));
	if (records.length === 0) return false;

	const vacant = (await readRoutesAt(client, address, project)).filter(({ Total }) => Total === 0);
	const removable = records.filter(({ owner }) => vacant.some(({ Project }) => Project === owner.Project));
	if (removable.length > 1) {
		const projects = removable.flatMap(({ owner }) => owner.Project ?? []).join(", ");
		throw new DiscoError(
			"ROUTE_AMBIGUOUS",
			`several projects used ${routeAddressText(address)}; choose one with -project: ${projects}`,
		);
	}

	const [record] = removable;
	return record !== undefined && client.kv.delete(record.key, { cas: record.cas });
}

/**
 * Releases the internal names that are pinned to a container (their primary) on a permanently removed machine, so that
 * another instance can take over. Calls `onReleased` with each address immediately, because a later one may fail.
 */
export async function releasePrimaries(
	client: Client,
	isGone: (node: string) => boolean,
	onReleased: (address: string, project: string | undefined) => void,
): Promise<void> {
	for (const { key, cas, owner } of await readOwners(client)) {
		if (owner.Primary === undefined || !isGone(owner.Primary.Node)) continue;
		if (await client.kv.delete(key, { cas })) onReleased(owner.Address, owner.Project);
	}
}
