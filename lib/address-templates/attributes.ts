import { formatInterfaceAddress, type InterfaceAddress } from "./interface-address.ts";

const bitWidth = ({ version }: Pick<InterfaceAddress, "version">) => (version === 4 ? 32 : 128);

/** Returns the network mask: ones for the prefix, then zeros. */
function netmask(address: InterfaceAddress): bigint {
	const bits = bitWidth(address);
	return ((1n << BigInt(address.prefixLength)) - 1n) << BigInt(bits - address.prefixLength);
}

const allOnes = (address: InterfaceAddress) => (1n << BigInt(bitWidth(address))) - 1n;
const networkAddress = (address: InterfaceAddress) => address.value & netmask(address);
const lastAddress = (address: InterfaceAddress) => networkAddress(address) | (allOnes(address) ^ netmask(address));
/**
 * Returns whether the network's first and last addresses are usable by hosts. IPv4 reserves them, except in networks
 * of only one or two addresses (RFC 3021).
 */
const hasNoReservedAddresses = (address: InterfaceAddress) =>
	address.version === 6 || address.prefixLength >= bitWidth(address) - 1;

/** Formats `value` as an address of the same IP version as `address`. */
function formatValue(address: InterfaceAddress, value: bigint): string {
	return formatInterfaceAddress({ version: address.version, value });
}

/** Formats `value` in CIDR notation. The prefix length is left out for a single address. */
function formatWithPrefix(address: InterfaceAddress, value: bigint): string {
	const { prefixLength } = address;
	return `${formatValue(address, value)}${prefixLength === bitWidth(address) ? "" : `/${prefixLength}`}`;
}

/** Returns an attribute that formats the address as a number. It fails for the other IP version, as in go-sockaddr. */
function numericAttribute(version: 4 | 6, name: string): (address: InterfaceAddress) => string {
	return (address) => {
		if (address.version === version) return String(address.value);
		throw new Error(`attribute "${name}" exists only for IPv${version} addresses`);
	};
}

/** Returns the bytes of the address in decimal, separated by spaces: `10 0 0 1`. */
function formatOctets(address: InterfaceAddress): string {
	const bits = bitWidth(address);
	return Array.from(
		{ length: bits / 8 },
		(_, target) => (address.value >> BigInt(bits - 8 * (target + 1))) & 0xffn,
	).join(" ");
}

/** The attributes that the template functions `attr` and `join` can read from an address, named as in go-sockaddr. */
export const attributes: Readonly<Record<string, (address: InterfaceAddress) => string>> = {
	address: (address) => formatValue(address, address.value),
	binary: (address) => address.value.toString(2).padStart(bitWidth(address), "0"),
	broadcast: (address) => formatValue(address, lastAddress(address)),
	first_usable: (address) =>
		formatValue(address, hasNoReservedAddresses(address) ? networkAddress(address) : networkAddress(address) + 1n),
	flags: ({ flags }) => flags.join("|"),
	hex: (address) => address.value.toString(16).padStart(bitWidth(address) / 4, "0"),
	host: (address) => formatValue(address, address.value),
	last_usable: (address) =>
		formatValue(address, hasNoReservedAddresses(address) ? lastAddress(address) : lastAddress(address) - 1n),
	mask_bits: ({ prefixLength }) => String(prefixLength),
	name: ({ name }) => name,
	netmask: (address) => formatValue(address, netmask(address)),
	network: (address) => formatValue(address, networkAddress(address)),
	octets: formatOctets,
	port: () => "0",
	size: (address) => String(1n << BigInt(bitWidth(address) - address.prefixLength)),
	string: (address) => formatWithPrefix(address, address.value),
	type: ({ version }) => `IPv${version}`,
	uint128: numericAttribute(6, "uint128"),
	uint32: numericAttribute(4, "uint32"),
};

/** Sorts larger networks first. As in go-sockaddr, IPv4 and IPv6 networks are not compared with each other. */
export function compareNetworkSize(one: InterfaceAddress, other: InterfaceAddress): number {
	return one.version === other.version ? one.prefixLength - other.prefixLength : 0;
}

/**
 * The operations of the template function `math`, as in `math "address" "+1"`.
 *
 * - `address` adds an offset to the address, and wraps around at the end of the address space.
 * - `network` picks the address at an offset from the start of the network, or from its end if the offset is negative
 *   (-1 is the last address). It wraps around within the network.
 * - `mask` applies a prefix length to the address.
 */
export const operations: Readonly<
	Record<string, (address: InterfaceAddress, amount: bigint, isNegative: boolean) => InterfaceAddress>
> = {
	address: (address, amount, isNegative) => ({
		...address,
		value: (address.value + (isNegative ? -amount : amount)) & allOnes(address),
	}),
	network(address, amount, isNegative) {
		const hostMask = allOnes(address) ^ netmask(address);
		const target = isNegative ? lastAddress(address) - amount + 1n : networkAddress(address) + amount;
		return { ...address, value: networkAddress(address) | (target & hostMask) };
	},
	mask(address, length) {
		const prefixLength = Number(length);
		const masked = networkAddress({ ...address, prefixLength });
		return { ...address, value: masked, prefixLength: Math.min(prefixLength, address.prefixLength) };
	},
};
