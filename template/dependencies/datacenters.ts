import type { Client } from "../../client/index.ts";
import type { Dependency } from "./dependency.ts";
import { sortedStrings } from "./order.ts";
import { pollingFetch } from "./poll.ts";

/** The endpoint that lists datacenters does not support blocking queries, so it is polled at this interval. */
const pollMs = 15_000;

/** Reads the sorted names of all datacenters or, with `ignoreFailing`, only of those that respond. */
export function datacentersDependency(ignoreFailing: boolean): Dependency {
	const pollState = {};
	return {
		kind: "catalog.datacenters",
		id: ignoreFailing ? "catalog.datacenters(reachable)" : "catalog.datacenters",
		fetch: ({ client, clock }, options) =>
			pollingFetch(clock, options, pollMs, () => listDatacenters(client, ignoreFailing, options.signal), pollState),
	};
}

async function listDatacenters(
	client: Client,
	ignoreFailing: boolean,
	signal: AbortSignal,
): Promise<readonly string[]> {
	const all = sortedStrings(await client.catalog.datacenters({ signal }));
	if (!ignoreFailing) return all;

	const isReachable = await Promise.all(
		all.map((datacenter) =>
			client.catalog.services({ datacenter, signal, consistency: "stale" }).then(
				() => true,
				() => false,
			),
		),
	);

	return all.filter((_, position) => isReachable[position] === true);
}
