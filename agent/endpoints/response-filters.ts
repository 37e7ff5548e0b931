import { inSlices } from "../../lib/async/in-slices.ts";
import { filterInSteps } from "../../lib/async/steps.ts";
import { nodeClock } from "../../lib/node/index.ts";
import type { CheckRecord, InstanceRecord, NodeInfoRecord, NodeRecord, ServiceRecord } from "../state/index.ts";
import type { Result } from "./endpoints.ts";

type Filter<Item> = (expression: string) => (item: Item) => boolean;

/**
 * Compiles `?filter=` expressions for each kind of list. Servers need these for Consul's client agents, which leave
 * filtering to the server; disco's client agents filter locally. Expressions refer to the fields that the API shows. An
 * invalid one fails with `FILTER_INVALID`.
 */
export interface ResultFilters {
	readonly node: Filter<NodeRecord>;
	/** Filters nodes as `/v1/internal/ui/nodes` shows them. */
	readonly nodeInfo: Filter<NodeInfoRecord>;
	readonly service: Filter<ServiceRecord>;
	readonly check: Filter<CheckRecord>;
	/** Filters instances as `/v1/catalog/service` shows them. */
	readonly catalogService: Filter<InstanceRecord>;
	/** Filters instances as `/v1/health/service` shows them. */
	readonly instance: Filter<InstanceRecord>;
	/** Filters instances for the list of services (`/v1/catalog/services`). */
	readonly listedService: Filter<InstanceRecord>;
}

/**
 * Returns the result with only the elements that match the request's `Filter` expression. If the expression is empty or
 * no `filter` is given, returns the result unchanged.
 */
export async function filterResult<Item>(
	pending: Promise<Result<readonly Item[]>>,
	{ Filter: expression }: { readonly Filter: string },
	filter: Filter<Item> | undefined,
): Promise<Result<readonly Item[]>> {
	const keep = expression === "" || filter === undefined ? undefined : filter(expression);
	const result = await pending;
	if (keep === undefined) return result;

	// Filter in slices, so that a long list does not block the event loop.
	return { ...result, value: await inSlices(filterInSteps(result.value, keep), nodeClock) };
}
