import { findServiceName } from "./catalog-rules.ts";
import { nodeWrite, type Requester, serviceWrite } from "./requester.ts";
import type { FamilyRules } from "./rule.ts";

/** An agent fetches its actions with its own token, which has write permission on its node. */
const ownNode = { needs: (requester: Requester, node: string) => requester.require(nodeWrite, node) };

export const agentsRules: FamilyRules<"agents"> = {
	act: {
		needs: (requester, node, { serviceId }) => {
			if (serviceId === "") return requester.require(nodeWrite, node);
			// The method itself reports an unknown service.
			const service = findServiceName(requester, node, serviceId);
			if (service !== undefined) requester.require(serviceWrite, service);
		},
	},
	take: ownNode,
	report: ownNode,
};
