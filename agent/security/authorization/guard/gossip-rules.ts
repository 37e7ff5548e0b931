import { andThen } from "../../../../lib/async/in-slices.ts";
import { DiscoError } from "../../../../lib/errors.ts";
import type { CoordinateRecord } from "../../../state/index.ts";
import type { TokenPermissions } from "../../policy/index.ts";
import { filterReadable } from "./filter-results.ts";
import { eventRead, eventWrite, nodeRead, nodeWrite } from "./requester.ts";
import type { FamilyRules } from "./rule.ts";
import { listView } from "./views.ts";

/** The authorization rules for network coordinates. */
export const coordinateRules: FamilyRules<"coordinate"> = {
	update: { authorize: (requester, { node }) => requester.require(nodeWrite, node) },
	nodes: {
		redact: (requester, result) =>
			filterReadable(requester, result, (record: CoordinateRecord) => requester.may(nodeRead, record.node)),
	},
	node: { authorize: (requester, name) => requester.require(nodeRead, name) },
	datacenters: { exemptBecause: "clients must be able to find the nearest datacenter before they have a token for it" },
	sortNear: { exemptBecause: "it only changes the order of a list that the caller already has" },
};

/** The authorization rules for user events. */
export const eventRules: FamilyRules<"event"> = {
	fire: { authorize: (requester, { name }) => requireEvent(requester, name) },
	list: {
		redact: (requester, result) => {
			const view = listView(result.value, requester.permissions, ({ name }) => requester.may(eventRead, name));
			return andThen(view, ({ value, isPartial }) => {
				if (!isPartial) return result;
				// Anonymous requests are not told that events were removed.
				return requester.hasToken ? { ...result, value, filteredByAcls: true as const } : { ...result, value };
			});
		},
	},
	receive: { exemptBecause: "events arrive by gossip, which is protected by a shared key" },
};

/**
 * Fails if the token may not fire events with this name. As in Consul, the error mentions neither the token nor the
 * permission.
 */
export function requireEvent({ permissions }: TokenPermissions, name: string): void {
	if (!permissions.allows(eventWrite, name)) throw new DiscoError("PERMISSION_DENIED", "Permission denied");
}
