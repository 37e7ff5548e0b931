import { BlockList } from "node:net";
import type { NetworkInterfaceInfo } from "node:os";
import { namedNetworks } from "../../../lib/routes/index.ts";
import { privateDomains } from "../../../lib/routes/protection.ts";
import type { Route } from "./types.ts";

export { privateDomains };

/** Loopback, the private and link-local networks, and the shared addresses that Tailscale uses. */
const privateRanges = ["lan", "tailscale"].flatMap((name) => namedNetworks.get(name) ?? []);

const privateSubnets = new BlockList();
for (const range of privateRanges) {
	const [address = "", bits] = range.split("/");
	privateSubnets.addSubnet(address, Number(bits), address.includes(":") ? "ipv6" : "ipv4");
}

export const isPrivateAddress = (address: string) =>
	privateSubnets.check(address, address.includes(":") ? "ipv6" : "ipv4");

const containerBridge = /^(?:docker\d+$|br-[0-9a-f]{12}$|podman\d+$|cni-podman\d+$)/;

type Interfaces = Readonly<
	Record<string, readonly Pick<NetworkInterfaceInfo, "address" | "cidr" | "family">[] | undefined>
>;

/** Returns whether only private networks may use a route. `ROUTE_ALLOW` and `ROUTE_CALLERS` replace this rule. */
export function isPrivate({ address: { host }, options }: Pick<Route, "address" | "options">): boolean {
	return (
		(options.allow ?? options.callers) === undefined && privateDomains.includes(host.slice(host.lastIndexOf(".") + 1))
	);
}

/**
 * Returns the networks that may use private names: private ranges, the machine's own addresses, and the networks of its
 * containers.
 */
export function privateNetworks(interfaces: Interfaces): readonly string[] {
	const own = Object.entries(interfaces).flatMap(([name, addresses = []]) =>
		addresses
			.filter(({ address }) => !isPrivateAddress(address))
			.map(({ address, cidr }) => (containerBridge.test(name) ? (cidr ?? address) : address)),
	);
	return [...privateRanges, ...new Set(own.sort())];
}
