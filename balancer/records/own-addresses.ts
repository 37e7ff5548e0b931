import { existsSync, readFileSync } from "node:fs";
import { isIP } from "node:net";
import { networkInterfaces } from "node:os";
import { formatIpAddress, ipAddressFromBytes } from "../../lib/net/ip-address.ts";
import { isPublicAddress, machineAddresses } from "../../lib/net/machine-addresses.ts";

/**
 * Lists the machine's IPv6 addresses, one per line. The first column is the address in hex, and the fifth has its
 * flags.
 */
const ipv6File = "/proc/net/if_inet6";
/**
 * Linux's flags for temporary, duplicate and deprecated addresses. These do not last, so they must not be put in DNS.
 */
const unstableFlags = 0x01 | 0x08 | 0x20;

/** Returns the first public address of each IP family on which the balancer listens. */
export function ownAddresses(
	bind: readonly string[],
	all = machineAddresses(networkInterfaces()),
	ipv6Table = existsSync(ipv6File) ? readFileSync(ipv6File, "utf8") : "",
): readonly string[] {
	const unstable = ipv6Table.split("\n").flatMap((line) => {
		const [hex = "", , , , flags = ""] = line.split(/\s+/);
		const address = ipAddressFromBytes(Buffer.from(hex, "hex"));
		const isUnstable = (Number.parseInt(flags, 16) & unstableFlags) !== 0;
		return address && isUnstable ? formatIpAddress(address) : [];
	});

	const usable = all.filter((address) => isPublicAddress(address) && !unstable.includes(address));
	return ["0.0.0.0", "::"].flatMap((wildcard) => {
		const isSameFamily = (address: string) => isIP(address) === isIP(wildcard);
		const isBound = (address: string) => bind.includes(wildcard) || bind.includes(address);
		return usable.find((address) => isSameFamily(address) && isBound(address)) ?? [];
	});
}
