import { isHttpStatus, kvText } from "../../client/index.ts";
import { pause } from "../../lib/env/index.ts";
import { routeKeys } from "../../protocol/routes/keys.ts";
import { isProtectiveSet } from "../../protocol/routes/protection.ts";
import { type Dependency, toFetched } from "./dependency.ts";

/**
 * Whether the default option set (the route options in the KV store that apply to every route) restricts access:
 * - `protects`: it does, so all routes are protected.
 * - `open`: it does not, or it does not exist.
 * - `unknown`: the token is not allowed to read it.
 */
export type DefaultProtection = "protects" | "open" | "unknown";

export const defaultSetKey = `${routeKeys.options}default`;

/** Granting a permission does not wake a blocking query, so a denied read is retried after this long. */
const deniedRetryMs = 60_000;

/**
 * Reads whether the default option set protects all routes. A denied read yields a value rather than an error, because
 * it must not hold up the services that have no routes.
 */
export const defaultProtectionDependency: Dependency = {
	kind: "routes.default-protection",
	id: "routes.default-protection",
	async fetch({ client, clock }, options) {
		try {
			const response = await client.kv.get(defaultSetKey, options);
			const protects = response.value !== undefined && isProtectiveSet(kvText(response.value));
			return toFetched(response, protects ? "protects" : "open");
		} catch (error) {
			if (!isHttpStatus(error, 403)) throw error;

			// The first read (index 0) returns immediately. Later ones pause, as a blocking query would.
			if (options.index > 0) await pause(deniedRetryMs, clock, options.signal);
			return { value: "unknown", index: 1, lastContactMs: 0, filteredByAcls: true };
		}
	},
};
