import { ownerKey, placeName, readOwners } from "../../balancer/index.ts";
import type { Client } from "../../client/index.ts";
import type { RouteReport } from "../../protocol/api/index.ts";
import { parseRouteAddress } from "../../protocol/routes/index.ts";

/**
 * Removes a route that is known to have no instances. A name that is pinned to one container stays, because an instance
 * with other data could take it over.
 */
export async function removeUnpinnedRoute(
	client: Client,
	{ Address, Service, Project }: Pick<RouteReport, "Address" | "Service" | "Project">,
): Promise<void> {
	const place = placeName({ ...parseRouteAddress(Address), ...(Project && { scope: Project }) });
	const record = (await readOwners(client)).find(({ key }) => key === ownerKey(place));
	if (record?.owner.Service === Service && record.owner.Primary === undefined)
		await client.kv.delete(record.key, { cas: record.cas });
}
