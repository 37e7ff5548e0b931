import { portZeroAdvice } from "../../lib/net/port-zero.ts";
import { hasAddress } from "./route-keys.ts";
import type { ServiceSource } from "./service-source.ts";

/**
 * Wraps a service source so that services which only this machine can reach are registered with the machine's address
 * (`ip`) and port 0. Registering the container's own address would be dangerous, because on another machine it could
 * belong to an unrelated container. Balancers reach these services through the mTLS link between machines instead.
 */
export function withHiddenAddresses(
	servicesOf: ServiceSource,
	ip: string,
	isBridged: (address: string) => boolean,
): ServiceSource {
	return async (container, peer, ...others) => {
		const mapped = await servicesOf(container, peer, ...others);
		const { addresses, addresses6 } = peer ?? container;
		const services = mapped.services.map((service) => {
			const { address, port, ipv6: _, ...rest } = service;
			const isMachineLocal = Object.values(addresses).includes(address)
				? isBridged(address)
				: Object.values(addresses6).includes(address);
			return isMachineLocal && port !== 0 ? { ...rest, address: ip, port: 0, local: { address, port } } : service;
		});

		// Without a route, no balancer forwards to such a service, so clients would find only the unusable port 0.
		const unrouted = services.filter(
			({ local, meta }) => local !== undefined && !hasAddress(new Map(Object.entries(meta))),
		);
		const warnings = unrouted.map(
			({ name, innerPort }) => `container ${container.name}: ${portZeroAdvice(name, ip, String(innerPort))}`,
		);
		return { ...mapped, services, warnings: [...mapped.warnings, ...warnings] };
	};
}
