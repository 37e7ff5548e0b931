import { DiscoError } from "../../lib/errors.ts";
import type { FlagSpecs } from "../../lib/options/flags.ts";

export { jsonText } from "../../lib/terminal/command-io.ts";

/** The `-format` flag, shared by all commands that print lists. */
export const formatFlags = {
	format: { kind: "string", usage: "Output format: pretty or json (default: pretty)", placeholder: "format" },
} as const satisfies FlagSpecs;

/** Returns whether JSON is requested. Fails with `FLAG_VALUE_INVALID`. */
export function wantsJson(format: string | undefined): boolean {
	if (format === undefined || format === "pretty") return false;
	if (format === "json") return true;
	throw new DiscoError("FLAG_VALUE_INVALID", `option -format must be pretty or json (got "${format}")`);
}
