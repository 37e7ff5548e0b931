import { type InterfaceAddress, parseBareAddress } from "./interface-address.ts";

/** The reserved networks of each RFC. Templates select them by the RFC's number, as in `include "rfc" "1918"`. */
export const rfcNetworks: Readonly<Record<string, readonly string[]>> = {
	"919": ["255.255.255.255/32"],
	"1112": ["224.0.0.0/4"],
	"1122": ["0.0.0.0/8", "127.0.0.0/8"],
	"1918": ["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16"],
	"2544": ["198.18.0.0/15"],
	"2928": ["2001::/16"],
	"3056": ["2002::/16"],
	"3068": ["192.88.99.0/24", "2002:c058:6301::/120"],
	"3171": ["224.0.0.0/4"],
	"3849": ["2001:db8::/32"],
	"3927": ["169.254.0.0/16"],
	"4193": ["fc00::/7"],
	"4291": ["::/128", "::1/128", "::/96", "fe80::/10", "fec0::/10", "ff00::/8"],
	"4380": ["2001::/32"],
	"4773": ["2001::/23"],
	"4843": ["2001:10::/28"],
	"5180": ["2001:200::/48"],
	"5735": ["192.0.2.0/24", "198.51.100.0/24", "203.0.113.0/24", "198.18.0.0/15"],
	"5737": ["192.0.2.0/24", "198.51.100.0/24", "203.0.113.0/24"],
	"6052": ["64:ff9b::/96"],
	"6333": ["192.0.0.0/29"],
	"6598": ["100.64.0.0/10"],
	"6666": ["100::/64"],
	"6890": [
		...["0.0.0.0/8", "10.0.0.0/8", "100.64.0.0/10", "127.0.0.0/8", "169.254.0.0/16", "172.16.0.0/12", "192.0.0.0/24"],
		...["192.0.2.0/24", "192.88.99.0/24", "192.168.0.0/16", "198.18.0.0/15", "198.51.100.0/24", "203.0.113.0/24"],
		...["240.0.0.0/4", "::1/128", "::/128", "64:ff9b::/96", "100::/64", "2001::/16", "2002::/16"],
		...["fc00::/7", "fe80::/10"],
	],
	"7335": ["192.0.0.0/29"],
};

/** Networks that routers do not forward. */
const unroutableNetworks = [
	"0.0.0.0/8",
	"127.0.0.0/8",
	"169.254.0.0/16",
	"192.0.0.0/24",
	"192.0.2.0/24",
	"198.51.100.0/24",
	"203.0.113.0/24",
	"240.0.0.0/4",
	"::1/128",
	"::/128",
	"2001:db8::/32",
	"2001:10::/28",
	"fe80::/10",
];

export function isForwardable(address: InterfaceAddress): boolean {
	return !isInAny(address, unroutableNetworks);
}

/** Returns whether the address is in one of the networks (`10.0.0.0/8`, `fd00::/8`, or a single address). */
export function isInAny(
	{ version, value }: Pick<InterfaceAddress, "version" | "value">,
	networks: readonly string[],
): boolean {
	return networks.some((network) => {
		const [text = "", length] = network.split("/");
		const bits = text.includes(":") ? 128 : 32;
		const { version: family, value: base } = parseBareAddress(text, bits);
		const hostBits = BigInt(bits - Number(length ?? bits));
		return family === version && value >> hostBits === base >> hostBits;
	});
}
