import { inSlices } from "../../../lib/async/in-slices.ts";
import { filterInSteps } from "../../../lib/async/steps.ts";
import type { Encodable } from "../../../lib/json/index.ts";
import { nodeClock } from "../../../lib/node/index.ts";
import { compileFilter, type Predicate, parseFilter, type SchemaName, schemas } from "../filter/index.ts";
import type { ApiRequest } from "./route.ts";

/**
 * Compiles the request's `filter` parameter, or returns undefined if it is absent. Fails with `FILTER_INVALID` (500, as
 * in Consul).
 */
export function compileFilterParam(request: ApiRequest, schema: SchemaName): Predicate | undefined {
	const text = request.query.first("filter");
	if (text === undefined || text === "") return undefined;
	return compileFilter(parseFilter(text), schemas[schema]);
}

/**
 * Like `compileFilterParam`, but compiles the expression only when the first entry is tested. This reproduces Consul's
 * behaviour for `/v1/agent/checks`: a syntax error always fails, but an unknown selector fails only if there is an
 * entry to test.
 */
export function compileFilterParamLazily(request: ApiRequest, schema: SchemaName): Predicate | undefined {
	const text = request.query.first("filter");
	if (text === undefined || text === "") return undefined;

	const expression = parseFilter(text);
	let predicate: Predicate | undefined;
	return (value) => {
		predicate ??= compileFilter(expression, schemas[schema]);
		return predicate(value);
	};
}

/**
 * Returns the items that pass the filter, or the same array if there is no filter. `shape` converts an item to the form
 * in which the API presents it, because filters refer to the API's field names.
 */
export function applyFilter<Item>(
	filter: Predicate | undefined,
	items: readonly Item[],
	shape: (item: Item) => Encodable,
): readonly Item[] | Promise<readonly Item[]> {
	if (filter === undefined) return items;

	const steps = filterInSteps(items, (item) => filter(shape(item)));
	return inSlices(steps, nodeClock);
}
