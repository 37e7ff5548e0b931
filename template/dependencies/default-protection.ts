import { isHttpStatus, kvText } from "../../client/index.ts";
import { pause } from "../../lib/env/index.ts";
import { routeKeys } from "../../lib/routes/keys.ts";
import { isProtectiveSet } from "../../lib/routes/protection.ts";
import { answered, type Dependency } from "./dependency.ts";

/** `unknown` means that the token may not read the set. */
export type DefaultProtection = "protects" | "open" | "unknown";

export const defaultSetKey = `${routeKeys.options}default`;

/** A new permission does not end a blocking query, so a refused read is repeated after this time. */
const refusedPauseMs = 60_000;

/**
 * Reads whether the default set of options protects all routes. A refusal is a value and not a failure, because it must
 * not hold back the services without routes.
 */
export const defaultProtectionDependency: Dependency = {
	id: "routes.default-protection",
	async fetch({ client, clock }, options) {
		try {
			const response = await client.kv.get(defaultSetKey, options);
			const protects = response.value !== undefined && isProtectiveSet(kvText(response.value));
			return answered(response, protects ? "protects" : "open");
		} catch (error) {
			if (!isHttpStatus(error, 403)) throw error;

			if (options.index > 0) await pause(refusedPauseMs, clock, options.signal);
			return { value: "unknown", index: 1, lastContactMs: 0, filteredByAcls: true };
		}
	},
};
