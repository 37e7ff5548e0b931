import { InOrder } from "../../lib/async/in-order.ts";
import { joinCluster, secureCluster, serverLogin } from "../enrollment/credentials/index.ts";
import type { ClusterActions } from "../http/index.ts";
import type { AgentContext } from "./agent-context.ts";
import type { OwnDatacenter } from "./own-datacenter.ts";

/**
 * Returns the handlers for securing an existing cluster that has no TLS or ACLs, for joining it during that process,
 * and for logging in. They handle one request at a time.
 */
export function clusterActions(context: AgentContext, { server, endpoints, pool }: OwnDatacenter): ClusterActions {
	const requests = new InOrder();
	return {
		secure: (request) => requests.run(() => secureCluster(request, { ...context, server })),
		login: (proof) => requests.run(() => serverLogin(proof, context, server)),
		join: (token) => requests.run(() => joinCluster(token, { ...context, pool, enrollment: endpoints.enrollment })),
	};
}
