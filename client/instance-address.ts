import type { CatalogServiceEntry, ServiceEntry } from "../protocol/api/index.ts";

/**
 * Returns the `HOST:PORT` of a service instance, for use in URLs and connections. The host is the instance's own
 * address, or its node's if it has none. IPv6 addresses are put in brackets. For an instance without a port, only the
 * host is returned.
 */
export function addressOf(entry: ServiceEntry | CatalogServiceEntry): string {
	const [serviceAddress, nodeAddress, port] =
		"Service" in entry
			? [entry.Service.Address, entry.Node.Address, entry.Service.Port]
			: [entry.ServiceAddress, entry.Address, entry.ServicePort];

	const host = serviceAddress === "" ? nodeAddress : serviceAddress;
	const urlHost = host.includes(":") ? `[${host}]` : host;
	return port === 0 ? urlHost : `${urlHost}:${port}`;
}
