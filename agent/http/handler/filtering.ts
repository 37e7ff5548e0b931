import { inSlices } from "../../../lib/async/in-slices.ts";
import { filterInSteps } from "../../../lib/async/steps.ts";
import type { Encodable } from "../../../lib/json/index.ts";
import { nodeClock } from "../../../lib/node/index.ts";
import { compileFilter, type Predicate, parseFilter, type SchemaName, schemas } from "../filter/index.ts";
import type { ApiRequest } from "./route.ts";

/** Compiles the request's `filter`. Returns undefined if it has none. Fails with `FILTER_INVALID` (500, as in Consul). */
export function filterOf(request: ApiRequest, schema: SchemaName): Predicate | undefined {
	const text = request.query.first("filter");
	if (text === undefined || text === "") return undefined;
	return compileFilter(parseFilter(text), schemas[schema]);
}

/**
 * Works like `filterOf`, for the agent's own checks: an unknown selector is an error only if there is an entry to test, but a syntax error
 * always is (recorded behaviour).
 */
export function lazyFilterOf(request: ApiRequest, schema: SchemaName): Predicate | undefined {
	const text = request.query.first("filter");
	if (text === undefined || text === "") return undefined;
	const expression = parseFilter(text);
	let predicate: Predicate | undefined;
	return (value) => {
		predicate ??= compileFilter(expression, schemas[schema]);
		return predicate(value);
	};
}

/** Returns the items that pass the filter, or the same array without a filter. The filter sees the items as the API shows them. */
export function applyFilter<Item>(
	filter: Predicate | undefined,
	items: readonly Item[],
	shape: (item: Item) => Encodable,
): readonly Item[] | Promise<readonly Item[]> {
	return filter === undefined
		? items
		: inSlices(
				filterInSteps(items, (item) => filter(shape(item))),
				nodeClock,
			);
}
