import { DiscoError } from "../../../lib/errors.ts";
import type { Endpoints, KvEndpoints } from "../../endpoints/index.ts";

/** The groups of endpoints, such as everything for sessions, that are missing while the agent knows no server. */
type OptionalFamily =
	| "session"
	| "txn"
	| "query"
	| "coordinate"
	| "event"
	| "operator"
	| "snapshot"
	| "authority"
	| "agents"
	| "timeline"
	| "tools"
	| "enrollment"
	| "internal";

/**
 * Returns a family (group) of endpoints. If it is missing because the agent knows no server yet, fails with
 * `NO_LEADER`, which callers may retry.
 */
export function requireFamily<Name extends OptionalFamily>(
	endpoints: Endpoints,
	name: Name,
): NonNullable<Endpoints[Name]> {
	return endpoints[name] ?? throwNoServers();
}

/** Returns a KV method that is only available if the agent knows a server. Fails like `requireFamily`. */
export function requireKvMethod<Name extends "history" | "historyKeys" | "page" | "change">(
	{ kv }: Endpoints,
	name: Name,
): NonNullable<KvEndpoints[Name]> {
	return kv[name] ?? throwNoServers();
}

function throwNoServers(): never {
	throw new DiscoError("NO_LEADER", "no servers known; join the cluster with -retry-join", { retryable: true });
}
