import type { ChangeRecord } from "../../../state/index.ts";
import { keyRead, nodeRead, type Requester, serviceRead, sessionRead } from "./requester.ts";
import type { FamilyRules } from "./rule.ts";
import { withView } from "./shown.ts";

export const timelineRules: FamilyRules<"timeline"> = {
	changes: {
		runs: async (by, changes, question, options) => {
			// A service's changes include those of its nodes, which would reveal where the service runs.
			const mayLocate = question.service === undefined || by.may(serviceRead, question.service);
			let isPartial = !mayLocate;
			const isReadable = (change: ChangeRecord) => {
				if (!mayLocate && change.serviceName === undefined) return false;
				const may = mayRead(by, change);
				isPartial ||= !may;
				return may;
			};

			// The state caches results by query object. Pass a copy, so that this result is not reused with other
			// permissions.
			const result = await changes({ ...question }, { ...options, mayRead: isReadable });
			return withView(by, result, { value: result.value, isPartial });
		},
	},
};

/** Reading a change requires the same permissions as reading its object. Any token may see leader changes. */
function mayRead(by: Requester, { kind, node = "", serviceName, key = "" }: ChangeRecord): boolean {
	switch (kind) {
		case "leader":
			return true;
		case "key":
		case "lock":
			// For a change to many keys, this checks the permission for their prefix.
			return by.may(keyRead, key.replace(/\*$/, ""));
		case "session":
			return by.may(sessionRead, node);
		case "node":
		case "service":
		case "check":
			return by.may(nodeRead, node) && (serviceName === undefined || by.may(serviceRead, serviceName));
	}
}
