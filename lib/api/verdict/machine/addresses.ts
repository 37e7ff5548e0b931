import { isIPv6 } from "node:net";
import { networkInterfaces } from "node:os";

/** Returns the IP addresses of this machine. */
export function ownAddresses(): readonly string[] {
	return Object.values(networkInterfaces()).flatMap((all) =>
		(all ?? []).filter(({ address }) => !isIPv6(address) || !address.startsWith("fe80")).map(({ address }) => address),
	);
}
