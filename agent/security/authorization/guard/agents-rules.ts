import { serviceNamed } from "./catalog-rules.ts";
import { nodeWrite, type Requester, serviceWrite } from "./requester.ts";
import type { FamilyRules } from "./rule.ts";

/** An agent fetches its actions with its own token, which has write permission on its node. */
const ownNode = { needs: (by: Requester, node: string) => by.require(nodeWrite, node) };

export const agentsRules: FamilyRules<"agents"> = {
	act: {
		needs: (by, node, { serviceId }) => {
			if (serviceId === "") return by.require(nodeWrite, node);
			// The method itself reports an unknown service.
			const service = serviceNamed(by, node, serviceId);
			if (service !== undefined) by.require(serviceWrite, service);
		},
	},
	take: ownNode,
	report: ownNode,
};
