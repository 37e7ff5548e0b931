import { isClientError, type ReadResult, type WatchQuery } from "../../client/index.ts";
import { routeMetaKeys } from "../../protocol/routes/meta-keys.ts";
import type { FollowContext } from "./following.ts";

/**
 * If the agent rejects the query for changed services, the balancer uses the plain service list for this long. It then
 * tries again, because the agent may have been upgraded.
 */
const retryAfterRejectionMs = 600_000;
const routedFilter = routeMetaKeys.map((key) => `"${key}" in ServiceMeta`).join(" or ");

export interface ListedServices {
	/** Whether the list contains all services, and not only the changed ones. */
	readonly isFullList: boolean;
	/** If false, the agent does not report changes to instances, and the indexes are meaningless. */
	readonly hasIndexes: boolean;
	readonly services: readonly { readonly name: string; readonly index: number; readonly isRouted: boolean }[];
}

/**
 * Returns a blocking query for the services that have changed. With Consul and older agents, the query returns all
 * services that may have routes.
 */
export function createServiceListQuery({ client, clock, waitMs }: FollowContext, readsFabioTags: boolean) {
	const filter = readsFabioTags ? `${routedFilter} or ServiceTags is not empty` : routedFilter;
	let rejectedUntilMs = Number.NEGATIVE_INFINITY;
	let nextFullListMs = Number.NEGATIVE_INFINITY;

	async function readChanges(query: WatchQuery): Promise<ReadResult<ListedServices>> {
		// A token's permissions can change without a new index, so the full list is read periodically. While ACLs hide some
		// services, it is read every time.
		const response = await client.catalog.serviceChanges({ ...query, all: clock.monotonicMs() >= nextFullListMs });
		const { IsWhole, Services } = response.value;

		// An empty list may be due to the token. In that case, this additional read fails with an error that names the
		// missing permission.
		if (IsWhole && Services.length === 0) await client.catalog.services({ signal: query.signal });

		if (response.filteredByAcls === true) nextFullListMs = Number.NEGATIVE_INFINITY;
		else if (IsWhole) nextFullListMs = clock.monotonicMs() + waitMs;

		const services = Services.map(({ Service: name, Index: index, HasRoutes, HasTags }) => ({
			name,
			index,
			isRouted: HasRoutes || (readsFabioTags && HasTags),
		}));
		return { ...response, value: { isFullList: IsWhole, hasIndexes: true, services } };
	}

	/** The fallback for Consul and older agents. */
	async function readNames(query: WatchQuery): Promise<ReadResult<ListedServices>> {
		const response = await client.catalog.services({ ...query, filter });
		const services = Object.keys(response.value).map((name) => ({ name, index: 0, isRouted: true }));
		return { ...response, value: { isFullList: true, hasIndexes: false, services } };
	}

	return async (query: WatchQuery): Promise<ReadResult<ListedServices>> => {
		if (clock.monotonicMs() < rejectedUntilMs) return readNames(query);

		try {
			return await readChanges(query);
		} catch (error) {
			if (!isPermanentRejection(error)) throw error;
			const response = await readNames({ ...query, index: 0 });
			rejectedUntilMs = clock.monotonicMs() + retryAfterRejectionMs;
			nextFullListMs = Number.NEGATIVE_INFINITY;
			return response;
		}
	};
}

/**
 * Returns whether the agent, or a proxy in front of it, would reject this request no matter how often it is retried.
 */
export function isPermanentRejection(error: unknown): boolean {
	if (isClientError(error, "HTTP_STATUS")) return !error.retryable;
	return isClientError(error, "ANSWER_INVALID") || isClientError(error, "ANSWER_TOO_LARGE");
}
