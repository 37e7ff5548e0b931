/**
 * Implements consul-template's functions (test/conformance/template/FUNCTIONS.md), with one file per group. Each
 * function is either pure or uses a context.
 */

export { isReadFunction } from "./api.ts";
export type { FunctionContext } from "./context.ts";
export { describeNoInstance } from "./optional-service.ts";
export { recordTypes } from "./record-types.ts";
export { countMatches, loadRegex } from "./regex.ts";
export { createFunctions, functionNames, isPure, preloadFunctions } from "./registry.ts";
export { mapSet, mapValues } from "./scratch.ts";
export { mayServe, validateEndpoint } from "./targets/index.ts";
export {
	fieldValue,
	numberValue,
	sliceElements,
	sortedMapEntries,
	stringValue,
	structTypeOf,
	textMap,
} from "./values.ts";
