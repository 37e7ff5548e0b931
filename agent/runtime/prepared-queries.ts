import { tryParseDurationMs } from "../../lib/duration.ts";
import type { PreparedQueries } from "../dns/index.ts";
import type { Endpoints } from "../endpoints/index.ts";

/**
 * Adapts the prepared query endpoints for the DNS server. Queries run on behalf of this agent's node, and each can set
 * the TTL of its DNS answers. Returns undefined if the agent has no such endpoints.
 */
export function preparedQueries({ query }: Endpoints, agentNode: string): PreparedQueries | undefined {
	if (query === undefined) return undefined;

	return {
		async execute(nameOrId, options) {
			const { value } = await query.execute(nameOrId, { agentNode }, options);
			if (value === undefined) return undefined;

			const ttlMs = value.dnsTtl === "" ? undefined : tryParseDurationMs(value.dnsTtl);
			return {
				service: value.service,
				datacenter: value.datacenter,
				instances: value.instances,
				...(ttlMs === undefined ? {} : { ttlMs }),
			};
		},
	};
}
