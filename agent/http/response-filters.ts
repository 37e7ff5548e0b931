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
	node: filterOf("node", nodeJson.view),
	nodeInfo: filterOf("node-info", nodeInfoShape),
	service: filterOf("service", serviceJson.view),
	check: filterOf("check", checkJson.view),
	catalogService: filterOf("catalog-service", catalogServiceJson.view),
	instance: filterOf("health-service", healthEntryJson.view),
	listedService: filterOf("catalog-service", listedServiceShape),
};

const claimFields: Selectors = { value: { map: "string" }, list: { map: { list: "string" } } };

/** Compiles the selectors of binding rules. */
export const selectorFilter: SelectorFilter = (selector) => {
	const keep = compileFilter(parseFilter(selector), claimFields);
	return ({ values, lists }) => keep({ value: values, list: lists });
};

function filterOf<Item>(schema: SchemaName, shape: (item: Item) => Encodable) {
	return (expression: string) => {
		const keep = compileFilter(parseFilter(expression), schemas[schema]);
		return (item: Item) => keep(shape(item));
	};
}
