import { BlockList, isIP } from "node:net";
import { isLoopbackHost } from "../../../net/loopback.ts";

/**
 * Returns whether only this machine can reach the address. Accepts `127.0.0.1`, `tcp://127.0.0.1:8500` and `unix://`
 * paths.
 */
export function isLoopbackOrSocket(address: string): boolean {
	return address.startsWith("unix://") || isLoopbackHost(parseHost(address));
}

/** Returns whether the address stands for every address of the machine. */
export function isWildcard(address: string): boolean {
	return ["0.0.0.0", "::"].includes(parseHost(address));
}

/**
 * The networks that cannot be reached from the internet: private, shared, link-local, loopback and benchmarking ranges
 * (RFC 1918, 6598, 3927, 4193, 4291, 2544).
 */
const privateNetworks = new BlockList();
for (const [network, prefix] of [
	["10.0.0.0", 8],
	["172.16.0.0", 12],
	["192.168.0.0", 16],
	["100.64.0.0", 10],
	["169.254.0.0", 16],
	["127.0.0.0", 8],
	["198.18.0.0", 15],
] as const)
	privateNetworks.addSubnet(network, prefix, "ipv4");
for (const [network, prefix] of [
	["fc00::", 7],
	["fe80::", 10],
	["::1", 128],
] as const)
	privateNetworks.addSubnet(network, prefix, "ipv6");

/** Returns whether the address may be reachable from the internet. */
export function isPublic(address: string): boolean {
	const host = parseHost(address);
	const version = isIP(host);
	return version !== 0 && !isWildcard(host) && !privateNetworks.check(host, version === 6 ? "ipv6" : "ipv4");
}

/**
 * Returns the host in an address such as `tcp://HOST:PORT` or `tcp://[HOST]:PORT`. Any other text is returned
 * unchanged.
 */
function parseHost(address: string): string {
	return /^[a-z]+:\/\/\[?(.*?)\]?:\d+$/.exec(address)?.[1] ?? address;
}
