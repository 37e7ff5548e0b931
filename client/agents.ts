import { type CallOptions, type QueryValue, type Requester, v1 } from "./http/request.ts";
import { write } from "./http/write.ts";

/**
 * `/v1/disco/agents` (disco only): the same operations as in `AgentClient`, but on another node's agent. Each call
 * resolves once that agent has completed it.
 */
export interface AgentsClient {
	/** Enables or disables maintenance mode for a node and all its services. */
	maintenance(node: string, enabled: boolean, options?: CallOptions & { readonly reason?: string }): Promise<void>;
	serviceMaintenance(
		node: string,
		id: string,
		enabled: boolean,
		options?: CallOptions & { readonly reason?: string },
	): Promise<void>;
	/** Gracefully takes an instance out of service, like `AgentClient.drain`. */
	drain(node: string, id: string, options?: CallOptions & { readonly forMs?: number }): Promise<void>;
	/** Changes the weight of an instance. A container keeps it until the container is removed. */
	setWeight(node: string, id: string, weight: number, options?: CallOptions): Promise<void>;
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
		setWeight: (node, id, weight, options) => put([node, "service", "weight", id], options, { weight }),
		deregisterService: (node, id, options) => put([node, "service", "deregister", id], options),
	};
}
