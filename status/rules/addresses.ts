import { isIP } from "node:net";
import { benchmarkNetwork, ipNetworks, lanNetworks, sharedNetwork } from "../../lib/net/ip-networks.ts";
import { isLoopbackHost } from "../../lib/net/loopback.ts";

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

/** The networks that cannot be reached from the internet. */
const privateNetworks = ipNetworks([...lanNetworks, sharedNetwork, benchmarkNetwork]);

/** Returns whether the address may be reachable from the internet. */
export function isPublic(address: string): boolean {
	const host = parseHost(address);
	return isIP(host) !== 0 && !isWildcard(host) && !privateNetworks.has(host);
}

/**
 * Returns the host in an address such as `tcp://HOST:PORT` or `tcp://[HOST]:PORT`. Any other text is returned
 * unchanged.
 */
function parseHost(address: string): string {
	return /^[a-z]+:\/\/\[?(.*?)\]?:\d+$/.exec(address)?.[1] ?? address;
}
