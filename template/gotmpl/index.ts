/** Implements Go's text/template language: parse a template once, then execute it many times. Synchronous and pure. */
export { elementAt, goLength, mapEntries, sortedEntries } from "./access.ts";
export { describeParameters, typeAdvice } from "./advice.ts";
export { findSwappedArguments, rejectSwappedSearches } from "./argument-order.ts";
export { builtins } from "./builtins.ts";
export { byteLength, bytesOfText, bytesToText, toWellFormed } from "./bytes.ts";
export { Advice, EmptyList, type Place, TemplateError, type TemplateErrorDetails, UnknownField } from "./error.ts";
export { plainText } from "./format/value.ts";
export { type Budget, type Limits, newBudget } from "./limits.ts";
export type { Reads } from "./memo.ts";
export type { Source } from "./state.ts";
export { strictPrintf } from "./strict.ts";
export {
	type ExecuteOptions,
	type Execution,
	type FunctionNames,
	type MissingKey,
	type ParseOptions,
	parse,
	type Template,
	type TemplateFunctions,
} from "./template.ts";
export { goSignature, goType, type NamedTypes } from "./type-text.ts";
export * from "./types.ts";
export { tooDeepError, ValueLimitError, valueDepthMax, walkable } from "./value-size.ts";
export * from "./values.ts";
