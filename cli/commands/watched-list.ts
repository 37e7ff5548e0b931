import type { WatchDefinition } from "../../agent/watch/index.ts";
import type { ReadPermission, Requirements } from "../../client/index.ts";
import type { HealthCheck, KvPair, NodeRecord, ServiceEntry, UserEvent } from "../../protocol/api/index.ts";
import { allNodes, allServices, keysBelow, named } from "../input/hidden-entries.ts";

/** Describes the list that a watch reads, so that an empty result can be checked for hidden entries. */
interface WatchedList {
	/** The permissions for everything that the list could contain. */
	readonly permissions: readonly ReadPermission[];
	/** The permissions that a watch with a command needs. */
	readonly requirements: Requirements;
	/** Returns the name that the permissions of the first entry refer to, or undefined if the list is empty. */
	readonly firstEntryName: (value: unknown) => string | undefined;
}

/** Returns undefined for the watch of one key, which the agent refuses if the token may not read it. */
export function describeWatchedList(definition: WatchDefinition): WatchedList | undefined {
	switch (definition.type) {
		case "key":
			return undefined;
		case "keyprefix":
			return describe(keysBelow(definition.prefix), (pairs: readonly KvPair[] | null) => pairs?.[0]?.Key);
		case "services":
			return describe(allServices, (services: object) => Object.keys(services)[0]);
		case "nodes":
			return describe(allNodes, (nodes: readonly NodeRecord[]) => nodes[0]?.Node);
		case "service":
			return describe(allNodes, (entries: readonly ServiceEntry[]) => entries[0]?.Node.Node, definition.service);
		case "checks": {
			const list = describe(allNodes, (checks: readonly HealthCheck[]) => checks[0]?.Node, definition.service);
			return definition.service === undefined ? { ...list, permissions: [allServices, allNodes] } : list;
		}
		case "event":
			return describe(named("event", definition.name), (events: readonly UserEvent[]) => events[0]?.Name);
	}
}

function describe<Value>(
	entries: ReadPermission,
	firstEntryName: (value: Value) => string | undefined,
	service?: string,
): WatchedList {
	const ofService = service === undefined ? {} : { named: named("service", service) };
	return {
		permissions: [...Object.values(ofService), entries],
		requirements: { ...ofService, entries, isOnlyForExistingEntries: true },
		firstEntryName: (value) => firstEntryName(value as Value),
	};
}
