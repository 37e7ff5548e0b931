import type { Domain } from "../protocol/api/index.ts";
import { read } from "./http/read.ts";
import { type CallOptions, type Requester, v1 } from "./http/request.ts";
import { writeJson } from "./http/write.ts";

export interface DomainsOptions extends CallOptions {
	/** Return only the domains of this service. */
	readonly service?: string;
	/** Return only this domain. */
	readonly domain?: string;
}

/** `/v1/disco/domains`: the domains that are given to services while they run. Specific to disco. */
export interface DomainsClient {
	/** Lists the domains that the token may see, oldest first. */
	list(options?: DomainsOptions): Promise<readonly Domain[]>;
	/**
	 * Gives a domain to a service, and returns its name in lowercase ASCII. Adding a pending domain again checks its DNS
	 * at once. Fails with status 400 for an invalid name, and with 409 if the service cannot have the domain.
	 */
	add(domain: string, service: string, options?: CallOptions): Promise<Pick<Domain, "Name" | "Service">>;
	/** Takes a domain from a service. Returns false if the service did not have it. */
	remove(domain: string, service: string, options?: CallOptions): Promise<boolean>;
}

export function createDomainsClient(requester: Requester): DomainsClient {
	const path = (domain: string) => v1("disco", "domains", domain);
	return {
		list: async ({ service, domain, ...options } = {}) =>
			(await read<readonly Domain[]>(requester, v1("disco", "domains"), options, { service, domain })).value,
		add: (domain, service, options) => writeJson(requester, path(domain), options, { query: { service } }),
		remove: (domain, service, options) =>
			writeJson(requester, path(domain), options, { method: "DELETE", query: { service } }),
	};
}
