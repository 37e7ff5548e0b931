import type { AgentCheckRegistration } from "../../lib/api/index.ts";
import type { ServiceHealth } from "./health.ts";

/** A service of a container as it should be in the registry. Each backend writes the fields that it supports. */
export interface WantedService {
	readonly id: string;
	readonly name: string;
	readonly tags: readonly string[];
	readonly meta: Readonly<Record<string, string>>;
	/** Address of the service; empty: the agent's own node. */
	readonly address: string;
	readonly port: number;
	/** IPv6 address and port, in addition to an IPv4 `address`. */
	readonly ipv6?: { readonly address: string; readonly port: number };
	/** Where its own machine reaches it, if the registry must not say that. */
	readonly local?: { readonly address: string; readonly port: number };
	readonly check?: AgentCheckRegistration;
	/** State of the container's HEALTHCHECK, if the service has a check for it. */
	readonly health?: ServiceHealth;
	/** Other programs can change its tags in the catalog, and these changes are kept. */
	readonly tagOverride?: true;
	/** How long it drains after its container received the stop signal; 0: it does not drain. */
	readonly drainMs: number;
	readonly innerPort: number;
	/** The host name inside the container. */
	readonly containerHostName: string;
}
