import { BlockList, isIP } from "node:net";

/** A set of IP networks. */
export interface IpNetworks {
	readonly isEmpty: boolean;
	/**
	 * Returns whether the address is in one of the networks. An IPv4-mapped IPv6 address (`::ffff:10.0.0.1`) is treated
	 * as IPv4.
	 */
	has(address: string): boolean;
}

/**
 * Builds a set from networks in CIDR notation, such as `10.0.0.0/8` and `fd00::/8`. They must already have been
 * validated.
 */
export function ipNetworks(texts: readonly string[]): IpNetworks {
	const list = new BlockList();
	const detectFamily = (address: string) => (isIP(address) === 6 ? "ipv6" : "ipv4");
	for (const text of texts) {
		const [address = "", prefix = ""] = text.split("/");
		list.addSubnet(address, Number(prefix), detectFamily(address));
	}

	return {
		isEmpty: texts.length === 0,
		has(address) {
			const unmapped = address.replace(/^::ffff:(?=\d+\.)/i, "");
			return isIP(unmapped) !== 0 && list.check(unmapped, detectFamily(unmapped));
		},
	};
}
