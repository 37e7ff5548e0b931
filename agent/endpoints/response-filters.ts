import { inSlices } from "../../lib/async/in-slices.ts";
import { filterInSteps } from "../../lib/async/steps.ts";
import { nodeClock } from "../../lib/node/index.ts";
import type { CheckRecord, InstanceRecord, NodeInfoRecord, NodeRecord, ServiceRecord } from "../state/index.ts";
import type { Result } from "./endpoints.ts";

type Filter<Item> = (expression: string) => (item: Item) => boolean;

/**
 * Filters for the lists that Consul's client agents ask the server to filter (`?filter=`); disco's client agents filter
 * locally. Expressions refer to the fields that the API shows. An invalid one fails with `FILTER_INVALID`.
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

/** Returns the result with only the elements that pass the filter. */
export async function filterResult<Item>(
	pending: Promise<Result<readonly Item[]>>,
	{ Filter: expression }: { readonly Filter: string },
	filter: Filter<Item> | undefined,
): Promise<Result<readonly Item[]>> {
	const keep = expression === "" || filter === undefined ? undefined : filter(expression);
	const result = await pending;
	return keep === undefined
		? result
		: { ...result, value: await inSlices(filterInSteps(result.value, keep), nodeClock) };
}
