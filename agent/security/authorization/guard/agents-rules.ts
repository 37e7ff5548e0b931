import { findServiceName } from "./catalog-rules.ts";
import { nodeWrite, type Requester, serviceWrite } from "./requester.ts";
import type { FamilyRules } from "./rule.ts";

/**
 * An agent fetches the actions that are queued for it, and reports their results, with its own token. That token has
 * write permission on the agent's node.
 */
const requiresNodeWrite = { authorize: (requester: Requester, node: string) => requester.require(nodeWrite, node) };

/**
 * The authorization rules for remote actions, such as deregistering a service, that the servers pass on to an agent.
 */
export const agentsRules: FamilyRules<"agents"> = {
	act: {
		authorize: (requester, node, { serviceId }) => {
			if (serviceId === "") return requester.require(nodeWrite, node);
			// If the service does not exist, there is no permission to check, and the method itself returns the error.
			const service = findServiceName(requester, node, serviceId);
			if (service !== undefined) requester.require(serviceWrite, service);
		},
	},
	take: requiresNodeWrite,
	report: requiresNodeWrite,
};
