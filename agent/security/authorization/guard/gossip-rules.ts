import { andThen } from "../../../../lib/async/in-slices.ts";
import { DiscoError } from "../../../../lib/errors.ts";
import type { CoordinateRecord } from "../../../state/index.ts";
import type { TokenPermissions } from "../../policy/index.ts";
import { eventRead, eventWrite, nodeRead, nodeWrite } from "./requester.ts";
import type { FamilyRules } from "./rule.ts";
import { shownList } from "./shown.ts";
import { listView } from "./views.ts";

export const coordinateRules: FamilyRules<"coordinate"> = {
	update: { needs: (by, { node }) => by.require(nodeWrite, node) },
	nodes: { shows: (by, result) => shownList(by, result, (record: CoordinateRecord) => by.may(nodeRead, record.node)) },
	node: { needs: (by, name) => by.require(nodeRead, name) },
	datacenters: { open: "clients must be able to find the nearest datacenter before they have a token for it" },
	sortNear: { open: "it only changes the order of a list that the caller already has" },
};

export const eventRules: FamilyRules<"event"> = {
	fire: { needs: (by, { name }) => requireEvent(by, name) },
	list: {
		shows: (by, result) =>
			andThen(
				listView(result.value, by.permissions, ({ name }) => by.may(eventRead, name)),
				({ value, isPartial }) =>
					isPartial ? { ...result, value, ...(by.hasToken ? { filteredByAcls: true as const } : {}) } : result,
			),
	},
	receive: { open: "events arrive by gossip, which is protected by a shared key" },
};

/**
 * Fails if the token may not fire events with this name. As in Consul, the error mentions neither the token nor the
 * permission.
 */
export function requireEvent({ permissions }: TokenPermissions, name: string): void {
	if (!permissions.allows(eventWrite, name)) throw new DiscoError("PERMISSION_DENIED", "Permission denied");
}
