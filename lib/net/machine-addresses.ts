import { isIP, isIPv6 } from "node:net";
import { networkInterfaces } from "node:os";
import { benchmarkNetwork, ipNetworks, lanNetworks, privateIpv4Networks, sharedNetwork } from "./ip-networks.ts";

/** The part of `os.networkInterfaces()` that we use. */
export type Interfaces = Readonly<Record<string, readonly { readonly address: string }[] | undefined>>;

const containerInterfacePattern = /^(?:docker|br-[0-9a-f]{12}$|veth|virbr|podman|cni)/;

const privateIpv4 = ipNetworks(privateIpv4Networks);
const otherReserved = ["0.0.0.0/8", "192.0.0.0/24", "224.0.0.0/3"];
const nonPublicIpv4Networks = ipNetworks([...lanNetworks, sharedNetwork, benchmarkNetwork, ...otherReserved]);

/**
 * Returns whether an address is reachable from the internet. For IPv6, that means the global unicast range 2000::/3.
 * The ranges reserved for documentation count as public.
 */
export function isPublicAddress(address: string): boolean {
	return isIP(address) === 4 ? !nonPublicIpv4Networks.has(address) : /^[23][\da-f]{3}:/i.test(address);
}

/** Returns the machine's addresses without those of container networks, which other machines cannot reach. */
export function machineAddresses(interfaces: Interfaces): readonly string[] {
	return Object.entries(interfaces)
		.filter(([name]) => !containerInterfacePattern.test(name))
		.flatMap(([, addresses = []]) => addresses.map(({ address }) => address));
}

/**
 * Returns the machine's private IPv4 addresses (RFC 1918) in the system's order, except that those that share an
 * interface with a public IPv4 address come last. On DigitalOcean, such an address is an "anchor IP" that no other
 * machine can reach, while the real private network has a separate interface.
 */
export function privateAddresses(interfaces: Interfaces): readonly string[] {
	const isAnchor = (address: string) =>
		Object.values(interfaces).some(
			(all = []) =>
				all.some((each) => each.address === address) &&
				all.some((each) => isIP(each.address) === 4 && isPublicAddress(each.address)),
		);

	const found = machineAddresses(interfaces).filter(isPrivateIpv4);
	return [...found.filter((address) => !isAnchor(address)), ...found.filter(isAnchor)];
}

export function isPrivateIpv4(address: string): boolean {
	return isIP(address) === 4 && privateIpv4.has(address);
}

/** Returns the IP addresses of this machine, except for link-local IPv6 addresses. */
export function ownAddresses(): readonly string[] {
	const isLinkLocalIpv6 = (address: string) => isIPv6(address) && address.startsWith("fe80");

	return Object.values(networkInterfaces())
		.flatMap((entries) => entries ?? [])
		.map(({ address }) => address)
		.filter((address) => !isLinkLocalIpv6(address));
}
