import type { ChangeRecord } from "../../../state/index.ts";
import { withView } from "./filter-results.ts";
import { keyRead, nodeRead, type Requester, serviceRead, sessionRead } from "./requester.ts";
import type { FamilyRules } from "./rule.ts";

/**
 * The authorization rule for the timeline of recent changes. It removes the changes that the requester may not read.
 */
export const timelineRules: FamilyRules<"timeline"> = {
	changes: {
		wrap: async (requester, changes, query, options) => {
			// A query for one service also returns changes to the nodes that it runs on. If the requester may not read the
			// service, hide those too, because they would reveal where it runs.
			const mayReadService = query.service === undefined || requester.may(serviceRead, query.service);
			let isPartial = !mayReadService;
			const isReadable = (change: ChangeRecord) => {
				if (!mayReadService && change.serviceName === undefined) return false;
				const isAllowed = mayRead(requester, change);
				isPartial ||= !isAllowed;
				return isAllowed;
			};

			// The state caches results by query object. Pass a copy, so that this result is not reused with other
			// permissions.
			const result = await changes({ ...query }, { ...options, mayRead: isReadable });
			return withView(requester, result, { value: result.value, isPartial });
		},
	},
};

/** Reading a change requires the same permissions as reading its object. Any token may see leader changes. */
function mayRead(requester: Requester, { kind, node = "", serviceName, key = "" }: ChangeRecord): boolean {
	switch (kind) {
		case "leader":
			return true;
		case "key":
		case "lock":
			// A change to a whole tree is recorded as `PREFIX*`, so check the permission for the prefix.
			return requester.may(keyRead, key.replace(/\*$/, ""));
		case "session":
			return requester.may(sessionRead, node);
		case "node":
		case "service":
		case "check":
			return requester.may(nodeRead, node) && (serviceName === undefined || requester.may(serviceRead, serviceName));
	}
}
