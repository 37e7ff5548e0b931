import { andThen } from "../../../../lib/async/in-slices.ts";
import { DiscoError } from "../../../../lib/errors.ts";
import type { CoordinateRecord } from "../../../state/index.ts";
import type { TokenRights } from "../../policy/index.ts";
import { eventRead, eventWrite, nodeRead, nodeWrite } from "./requester.ts";
import type { FamilyRules } from "./rule.ts";
import { shownList } from "./shown.ts";
import { listView } from "./views.ts";

export const coordinateRules: FamilyRules<"coordinate"> = {
	update: { needs: (by, { node }) => by.require(nodeWrite, node) },
	nodes: { shows: (by, answer) => shownList(by, answer, (record: CoordinateRecord) => by.may(nodeRead, record.node)) },
	node: { needs: (by, name) => by.require(nodeRead, name) },
	datacenters: { open: "programs must find the nearest datacenter before they have a token for it" },
	sortNear: { open: "it only changes the order of a list that the caller already has" },
};

export const eventRules: FamilyRules<"event"> = {
	fire: { needs: (by, { name }) => requireEvent(by, name) },
	list: {
		shows: (by, answer) =>
			andThen(
				listView(answer.value, by.rights, ({ name }) => by.may(eventRead, name)),
				({ value, isPartial }) =>
					isPartial ? { ...answer, value, ...(by.hasToken ? { filteredByAcls: true as const } : {}) } : answer,
			),
	},
	receive: { open: "events arrive by gossip, whose members share a key" },
};

/** Fails if the token may not fire events with this name. Like Consul's, the error names neither the token nor the permission. */
export function requireEvent({ rights }: TokenRights, name: string): void {
	if (!rights.allows(eventWrite, name)) throw new DiscoError("PERMISSION_DENIED", "Permission denied");
}
