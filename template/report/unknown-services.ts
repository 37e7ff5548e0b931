import type { Client } from "../../client/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { nearest } from "../../lib/text/nearest.ts";
import { missingServiceAdvice } from "../../protocol/catalog/container-instances.ts";
import type { Dependency, Fetched, FetchOptions } from "../dependencies/dependency.ts";

/**
 * The maximum number of service names that are checked against the catalog, so that a template with thousands of empty
 * services does not flood the log or start slowly.
 */
const lookupsMax = 20;

/**
 * Returns a function that warns if the first read of a service is empty because no service with that name is in the
 * catalog.
 */
export function unknownServiceWarner(client: Client, log: Logger) {
	const lookedUp = new Set<string>();

	return async ({ use }: Dependency, { index, signal }: FetchOptions, { value }: Fetched): Promise<void> => {
		const service = use?.Kind === "service" ? use.Name : undefined;
		const isEmpty = Array.isArray(value) && value.length === 0;
		if (service === undefined || index > 0 || !isEmpty) return;
		if (lookedUp.has(service) || lookedUp.size >= lookupsMax) return;
		lookedUp.add(service);

		try {
			const catalog = await client.catalog.services({ consistency: "stale", signal });
			const names = Object.keys(catalog.value);
			if (names.some((name) => name.toLowerCase() === service.toLowerCase())) return;

			// The tag comes first, so the two may be swapped.
			const isSwapped = use?.Tag !== undefined && names.includes(use.Tag);
			const suggestion = isSwapped ? `${service}.${use.Tag}` : nearest(service, names);
			const advice =
				suggestion === undefined ? "run disco services to check the name." : `did you mean "${suggestion}"?`;
			log.warn(
				`service ${JSON.stringify(service)} is not registered, so the template sees no instances; ${advice} ${missingServiceAdvice}`,
			);
		} catch (error) {
			log.debug(`failed to check whether service ${service} exists: ${errorMessage(error)}`);
		}
	};
}
