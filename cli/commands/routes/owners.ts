import { afterRemoval, placeName, primaryName, readOwners, toPrimary, withStandbys } from "../../../balancer/index.ts";
import type { Client } from "../../../client/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { parseRouteAddress, type RouteAddress, routeAddressText } from "../../../protocol/routes/index.ts";
import { readStatus } from "../../../status/client/read-status.ts";

const releaseAttemptsMax = 3;

export const projectFlag = {
	project: { kind: "string", usage: "Compose project, if several projects use the address" },
} as const;

/** Returns the routes that the balancers report at an address, with any scheme. */
export async function readRoutesAt(client: Client, address: RouteAddress, project: string | undefined) {
	const { Routes: routes = [] } = await readStatus(client, { routes: true });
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
	const removable = records.filter(({ owner }) =>
		owner.HasExpired ? !project || owner.Project === project : vacant.some(({ Project }) => Project === owner.Project),
	);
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
 * Records that the primaries of internal names on a permanently removed machine are gone, so that a container that is
 * created later can take over. Calls `onWaiting` with each address that has standbys, which do not take over. It does
 * so immediately, because a later write may fail. Error: `ROUTE_REFUSED` if the records keep changing.
 */
export async function releasePrimaries(
	client: Client,
	removedNode: string,
	onWaiting: (address: string, project: string | undefined) => void,
): Promise<void> {
	const released = new Set<string>();

	for (let attempt = 0; attempt < releaseAttemptsMax; attempt++) {
		const records = (await readOwners(client)).filter(({ owner }) => owner.Primary?.Node === removedNode);

		for (const { key, cas, owner } of records.filter((record) => !released.has(record.key))) {
			// The balancers may not have recorded an instance that has just started.
			const { value: entries } = await client.health.service(owner.Service);
			const others = entries
				.filter(({ Node }) => Node.Node !== removedNode)
				.map(({ Node: { Node }, Service: { ID, Meta } }) => primaryName(toPrimary({ Node, ID, Meta: Meta ?? {} })));

			const next = afterRemoval(withStandbys(owner, others));
			const isWaiting = next.Primary !== undefined;
			if (!(await (isWaiting ? client.kv.put(key, JSON.stringify(next), { cas }) : client.kv.delete(key, { cas }))))
				continue;
			released.add(key);
			if (isWaiting) onWaiting(owner.Address, owner.Project);
		}

		if (records.every(({ key }) => released.has(key))) return;
	}
	throw new DiscoError("ROUTE_REFUSED", "their owner records keep changing");
}
