import { addressText, type InterfaceAddress } from "./interface-address.ts";

const bitWidth = ({ version }: Pick<InterfaceAddress, "version">) => (version === 4 ? 32 : 128);

/** Returns the network mask: ones for the prefix, then zeros. */
function netmask(address: InterfaceAddress): bigint {
	const bits = bitWidth(address);
	return ((1n << BigInt(address.prefixLength)) - 1n) << BigInt(bits - address.prefixLength);
}

const allOnes = (address: InterfaceAddress) => (1n << BigInt(bitWidth(address))) - 1n;
const networkAddress = (address: InterfaceAddress) => address.value & netmask(address);
const lastAddress = (address: InterfaceAddress) => networkAddress(address) | (allOnes(address) ^ netmask(address));
/** Returns whether the network has only one or two addresses, in which case all of them are usable (RFC 3021). */
const isTiny = (address: InterfaceAddress) => address.prefixLength >= bitWidth(address) - 1;

function formatValue(address: InterfaceAddress, value: bigint): string {
	return addressText({ version: address.version, value });
}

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

function formatOctets(address: InterfaceAddress): string {
	const bits = bitWidth(address);
	return Array.from({ length: bits / 8 }, (_, at) => (address.value >> BigInt(bits - 8 * (at + 1))) & 0xffn).join(" ");
}

/** The attributes that `attr` and `join` can read from an address. */
export const attributes: Readonly<Record<string, (address: InterfaceAddress) => string>> = {
	address: (address) => formatValue(address, address.value),
	binary: (address) => address.value.toString(2).padStart(bitWidth(address), "0"),
	broadcast: (address) => formatValue(address, lastAddress(address)),
	first_usable: (address) =>
		formatValue(
			address,
			isTiny(address) || address.version === 6 ? networkAddress(address) : networkAddress(address) + 1n,
		),
	flags: ({ flags }) => flags.join("|"),
	hex: (address) => address.value.toString(16).padStart(bitWidth(address) / 4, "0"),
	host: (address) => formatValue(address, address.value),
	last_usable: (address) =>
		formatValue(address, isTiny(address) || address.version === 6 ? lastAddress(address) : lastAddress(address) - 1n),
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
 * The operations of `math`, as in `math "address" "+1"`. They add an offset to the address or to its network, or apply
 * a mask to the address. Results beyond the last address wrap around.
 */
export const operations: Readonly<
	Record<string, (address: InterfaceAddress, amount: bigint, isNegative: boolean) => InterfaceAddress>
> = {
	address: (address, amount, isNegative) => ({
		...address,
		value: (address.value + (isNegative ? -amount : amount)) & allOnes(address),
	}),
	network(address, amount, isNegative) {
		const hosts = allOnes(address) ^ netmask(address);
		const at = isNegative ? lastAddress(address) - amount + 1n : networkAddress(address) + amount;
		return { ...address, value: networkAddress(address) | (at & hosts) };
	},
	mask(address, length) {
		const prefixLength = Number(length);
		const masked = networkAddress({ ...address, prefixLength });
		return { ...address, value: masked, prefixLength: Math.min(prefixLength, address.prefixLength) };
	},
};
