import { isClientError, type ReadResult, type WatchQuery } from "../../../client/index.ts";
import { routeMetaKeys } from "../../../lib/catalog/route-meta-keys.ts";
import type { Following } from "./following.ts";

/** How long an agent that cannot list changes is not asked for them. It may be upgraded meanwhile. */
const refusedMs = 600_000;
const routedFilter = routeMetaKeys.map((key) => `"${key}" in ServiceMeta`).join(" or ");

export interface ListedServices {
	/** Whether the unchanged services are listed too. */
	readonly isWhole: boolean;
	/** If false, the agent does not report changes of instances, and the indexes mean nothing. */
	readonly hasIndexes: boolean;
	readonly services: readonly { readonly name: string; readonly index: number; readonly isRouted: boolean }[];
}

/** Returns a blocking query for the services that have changed. With Consul and older agents, it returns all that may have routes. */
export function serviceList({ client, clock, waitMs }: Following, readsFabioTags: boolean) {
	const filter = readsFabioTags ? `${routedFilter} or ServiceTags is not empty` : routedFilter;
	let refusedUntilMs = Number.NEGATIVE_INFINITY;
	let wholeAtMs = Number.NEGATIVE_INFINITY;

	async function changes(query: WatchQuery): Promise<ReadResult<ListedServices>> {
		// The rights of a token change without a new index, so the whole list is read from time to time.
		const response = await client.catalog.serviceChanges({ ...query, all: clock.monotonicMs() >= wholeAtMs });
		const { IsWhole, Services } = response.value;
		// This read fails, and names the missing right, if the list is empty because of the token.
		if (IsWhole && Services.length === 0) await client.catalog.services({ signal: query.signal });
		if (response.filteredByAcls === true) wholeAtMs = Number.NEGATIVE_INFINITY;
		else if (IsWhole) wholeAtMs = clock.monotonicMs() + waitMs;
		const services = Services.map(({ Service: name, Index: index, HasRoutes, HasTags }) => ({
			name,
			index,
			isRouted: HasRoutes || (readsFabioTags && HasTags),
		}));
		return { ...response, value: { isWhole: IsWhole, hasIndexes: true, services } };
	}

	async function names(query: WatchQuery): Promise<ReadResult<ListedServices>> {
		const response = await client.catalog.services({ ...query, filter });
		const services = Object.keys(response.value).map((name) => ({ name, index: 0, isRouted: true }));
		return { ...response, value: { isWhole: true, hasIndexes: false, services } };
	}

	return async (query: WatchQuery): Promise<ReadResult<ListedServices>> => {
		if (clock.monotonicMs() < refusedUntilMs) return names(query);
		try {
			return await changes(query);
		} catch (error) {
			if (!isRefusal(error)) throw error;
			const response = await names({ ...query, index: 0 });
			refusedUntilMs = clock.monotonicMs() + refusedMs;
			wholeAtMs = Number.NEGATIVE_INFINITY;
			return response;
		}
	};
}

/** Returns whether the agent, or a proxy in front of it, will not answer this request however often it is sent. */
export function isRefusal(error: unknown): boolean {
	if (isClientError(error, "HTTP_STATUS")) return !error.retryable;
	return isClientError(error, "ANSWER_INVALID") || isClientError(error, "ANSWER_TOO_LARGE");
}
