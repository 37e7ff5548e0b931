import { isIPv6 } from "node:net";
import { networkInterfaces } from "node:os";

/** Returns the IP addresses of this machine, except for link-local IPv6 addresses. */
export function ownAddresses(): readonly string[] {
	const isLinkLocalIpv6 = (address: string) => isIPv6(address) && address.startsWith("fe80");

	return Object.values(networkInterfaces())
		.flatMap((entries) => entries ?? [])
		.map(({ address }) => address)
		.filter((address) => !isLinkLocalIpv6(address));
}
