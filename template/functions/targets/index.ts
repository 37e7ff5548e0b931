/**
 * Functions that write names, addresses and values in the syntax of a target, such as HAProxy or nginx. The data comes
 * from the catalog and the KV store, so other people have written it.
 */
import { goFunc } from "../../gotmpl/index.ts";
import type { FunctionFamily } from "../context.ts";
import { findQuoteFunction } from "./quoting.ts";

export { entryFunctions } from "./entries.ts";

/** Provides the template function `quoteFor`. */
export const quoteFunctions: FunctionFamily = {
	quoteFor: goFunc("func(string, string) (string, error)", (target: string, text: string) =>
		findQuoteFunction(target)(text),
	),
};
export { validateEndpoint } from "./addresses.ts";
export { mayServe } from "./protected.ts";
