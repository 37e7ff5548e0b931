import type { Encodable } from "../../lib/json/index.ts";
import type { ResultFilters } from "../endpoints/index.ts";
import type { SelectorFilter } from "../security/authorization/index.ts";
import {
	catalogServiceJson,
	checkJson,
	healthEntryJson,
	listedServiceShape,
	nodeInfoShape,
	nodeJson,
	type Selectors,
	serviceJson,
} from "../structs/index.ts";
import { compileFilter, parseFilter, type SchemaName, schemas } from "./filter/index.ts";

/** Applies `?filter=` for RPC callers, in the same way as the HTTP API. */
export const responseFilters: ResultFilters = {
	node: createFilterCompiler("node", nodeJson.view),
	nodeInfo: createFilterCompiler("node-info", nodeInfoShape),
	service: createFilterCompiler("service", serviceJson.view),
	check: createFilterCompiler("check", checkJson.view),
	catalogService: createFilterCompiler("catalog-service", catalogServiceJson.view),
	instance: createFilterCompiler("health-service", healthEntryJson.view),
	listedService: createFilterCompiler("catalog-service", listedServiceShape),
};

/** The fields that a binding rule can select: `value.NAME` for a single claim, and `list.NAME` for a list of claims. */
const claimFields: Selectors = { value: { map: "string" }, list: { map: { list: "string" } } };

/** Compiles the selector of an ACL binding rule, which is a filter expression over the claims of a login. */
export const selectorFilter: SelectorFilter = (selector) => {
	const matches = compileFilter(parseFilter(selector), claimFields);
	return ({ values, lists }) => matches({ value: values, list: lists });
};

/**
 * Returns a function that compiles a filter expression into a test for items. `shape` presents an item as the API does.
 */
function createFilterCompiler<Item>(schema: SchemaName, shape: (item: Item) => Encodable) {
	return (expression: string) => {
		const matches = compileFilter(parseFilter(expression), schemas[schema]);
		return (item: Item) => matches(shape(item));
	};
}
