import type { ChangeRecord } from "../../../state/index.ts";
import { keyRead, nodeRead, type Requester, serviceRead, sessionRead } from "./requester.ts";
import type { FamilyRules } from "./rule.ts";
import { withView } from "./shown.ts";

export const timelineRules: FamilyRules<"timeline"> = {
	changes: {
		runs: async (by, changes, question, options) => {
			// The changes of a node are also those of its services, so they would reveal where a service runs.
			const mayLocate = question.service === undefined || by.may(serviceRead, question.service);
			let isPartial = !mayLocate;
			const isReadable = (change: ChangeRecord) => {
				if (!mayLocate && change.serviceName === undefined) return false;
				const may = mayRead(by, change);
				isPartial ||= !may;
				return may;
			};
			// The state caches the answer to each question object. This one must not be used with other rights.
			const result = await changes({ ...question }, { ...options, mayRead: isReadable });
			return withView(by, result, { value: result.value, isPartial });
		},
	},
};

/** A change needs the same permissions as its object. Every token may know who leads. */
function mayRead(by: Requester, { kind, node = "", serviceName, key = "" }: ChangeRecord): boolean {
	switch (kind) {
		case "leader":
			return true;
		case "key":
		case "lock":
			// For a change of many keys, this is the permission for their folder.
			return by.may(keyRead, key.replace(/\*$/, ""));
		case "session":
			return by.may(sessionRead, node);
		case "node":
		case "service":
		case "check":
			return by.may(nodeRead, node) && (serviceName === undefined || by.may(serviceRead, serviceName));
	}
}
