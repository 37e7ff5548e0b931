import { type CallOptions, type QueryValue, type Requester, v1 } from "./http/request.ts";
import { write } from "./http/write.ts";

/**
 * `/v1/disco/agents`: what `AgentClient` does, but at the agent of another node. Only disco has this. The calls resolve when that agent has done
 * it.
 */
export interface AgentsClient {
	/** Switches maintenance on or off for a node with all its services. */
	maintenance(node: string, enabled: boolean, options?: CallOptions & { readonly reason?: string }): Promise<void>;
	serviceMaintenance(
		node: string,
		id: string,
		enabled: boolean,
		options?: CallOptions & { readonly reason?: string },
	): Promise<void>;
	/** Takes an instance out of service gently, as `AgentClient.drain` does. */
	drain(node: string, id: string, options?: CallOptions & { readonly forMs?: number }): Promise<void>;
	deregisterService(node: string, id: string, options?: CallOptions): Promise<void>;
}

export function createAgentsClient(requester: Requester): AgentsClient {
	const put = (path: readonly string[], options?: CallOptions, query: Readonly<Record<string, QueryValue>> = {}) =>
		write(requester, v1("disco", "agents", ...path), options, { query });
	return {
		maintenance: (node, enabled, options) =>
			put([node, "maintenance"], options, { enable: String(enabled), reason: options?.reason }),
		serviceMaintenance: (node, id, enabled, options) =>
			put([node, "service", "maintenance", id], options, { enable: String(enabled), reason: options?.reason }),
		drain: (node, id, options) =>
			put([node, "service", "drain", id], options, {
				for: options?.forMs === undefined ? undefined : `${options.forMs}ms`,
			}),
		deregisterService: (node, id, options) => put([node, "service", "deregister", id], options),
	};
}
