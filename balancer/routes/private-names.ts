import type { NetworkInterfaceInfo } from "node:os";
import { ipNetworks } from "../../lib/net/ip-networks.ts";
import { namedNetworks } from "../../protocol/routes/index.ts";
import { privateDomains } from "../../protocol/routes/protection.ts";
import type { Route } from "./types.ts";

export { privateDomains };

/** Loopback, the private and link-local networks, and the shared addresses that Tailscale uses. */
const privateRanges = ["lan", "tailscale"].flatMap((name) => namedNetworks.get(name) ?? []);

const privateSubnets = ipNetworks(privateRanges);

export const isPrivateAddress = (address: string) => privateSubnets.has(address);

/** Matches the names of the bridge interfaces that Docker and Podman create. */
const containerBridgePattern = /^(?:docker\d+$|br-[0-9a-f]{12}$|podman\d+$|cni-podman\d+$)/;

type Interfaces = Readonly<
	Record<string, readonly Pick<NetworkInterfaceInfo, "address" | "cidr" | "family">[] | undefined>
>;

/**
 * Returns whether only clients in private networks may use a route. That is the default for hosts under one of the
 * `privateDomains`, unless `ROUTE_ALLOW` or `ROUTE_CALLERS` specifies the clients instead.
 */
export function isPrivate({ address: { host }, options }: Pick<Route, "address" | "options">): boolean {
	const hasExplicitClients = (options.allow ?? options.callers) !== undefined;
	const topLevelDomain = host.slice(host.lastIndexOf(".") + 1);
	return !hasExplicitClients && privateDomains.includes(topLevelDomain);
}

/**
 * Returns the networks that may use private names: private ranges, the machine's own addresses, and the networks of its
 * containers.
 */
export function privateNetworks(interfaces: Interfaces): readonly string[] {
	const machineNetworks = Object.entries(interfaces).flatMap(([name, addresses = []]) =>
		addresses
			.filter(({ address }) => !isPrivateAddress(address))
			.map(({ address, cidr }) => (containerBridgePattern.test(name) ? (cidr ?? address) : address)),
	);
	return [...privateRanges, ...new Set(machineNetworks.sort())];
}
