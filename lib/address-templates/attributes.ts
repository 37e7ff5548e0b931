import { addressText, type InterfaceAddress } from "./interface-address.ts";

const bitsOf = ({ version }: Pick<InterfaceAddress, "version">) => (version === 4 ? 32 : 128);

/** Returns the network mask: ones for the prefix, then zeros. */
function maskOf(address: InterfaceAddress): bigint {
	const bits = bitsOf(address);
	return ((1n << BigInt(address.prefixLength)) - 1n) << BigInt(bits - address.prefixLength);
}

const allOnes = (address: InterfaceAddress) => (1n << BigInt(bitsOf(address))) - 1n;
const networkOf = (address: InterfaceAddress) => address.value & maskOf(address);
const lastOf = (address: InterfaceAddress) => networkOf(address) | (allOnes(address) ^ maskOf(address));
/** Returns whether the network has only one or two addresses, in which case all of them are usable (RFC 3021). */
const isTiny = (address: InterfaceAddress) => address.prefixLength >= bitsOf(address) - 1;

function textOf(address: InterfaceAddress, value: bigint): string {
	return addressText({ version: address.version, value });
}

function withPrefix(address: InterfaceAddress, value: bigint): string {
	const { prefixLength } = address;
	return `${textOf(address, value)}${prefixLength === bitsOf(address) ? "" : `/${prefixLength}`}`;
}

/** Returns an attribute that formats the address as a number. It fails for the other IP version, as in go-sockaddr. */
function numberFor(version: 4 | 6, name: string): (address: InterfaceAddress) => string {
	return (address) => {
		if (address.version === version) return String(address.value);
		throw new Error(`attribute "${name}" exists only for IPv${version} addresses`);
	};
}

function octetsOf(address: InterfaceAddress): string {
	const bits = bitsOf(address);
	return Array.from({ length: bits / 8 }, (_, at) => (address.value >> BigInt(bits - 8 * (at + 1))) & 0xffn).join(" ");
}

/** The attributes that `attr` and `join` can read from an address. */
export const attributes: Readonly<Record<string, (address: InterfaceAddress) => string>> = {
	address: (address) => textOf(address, address.value),
	binary: (address) => address.value.toString(2).padStart(bitsOf(address), "0"),
	broadcast: (address) => textOf(address, lastOf(address)),
	first_usable: (address) =>
		textOf(address, isTiny(address) || address.version === 6 ? networkOf(address) : networkOf(address) + 1n),
	flags: ({ flags }) => flags.join("|"),
	hex: (address) => address.value.toString(16).padStart(bitsOf(address) / 4, "0"),
	host: (address) => textOf(address, address.value),
	last_usable: (address) =>
		textOf(address, isTiny(address) || address.version === 6 ? lastOf(address) : lastOf(address) - 1n),
	mask_bits: ({ prefixLength }) => String(prefixLength),
	name: ({ name }) => name,
	netmask: (address) => textOf(address, maskOf(address)),
	network: (address) => textOf(address, networkOf(address)),
	octets: octetsOf,
	port: () => "0",
	size: (address) => String(1n << BigInt(bitsOf(address) - address.prefixLength)),
	string: (address) => withPrefix(address, address.value),
	type: ({ version }) => `IPv${version}`,
	uint128: numberFor(6, "uint128"),
	uint32: numberFor(4, "uint32"),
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
	Record<string, (address: InterfaceAddress, by: bigint, isMinus: boolean) => InterfaceAddress>
> = {
	address: (address, by, isMinus) => ({ ...address, value: (address.value + (isMinus ? -by : by)) & allOnes(address) }),
	network(address, by, isMinus) {
		const hosts = allOnes(address) ^ maskOf(address);
		const at = isMinus ? lastOf(address) - by + 1n : networkOf(address) + by;
		return { ...address, value: networkOf(address) | (at & hosts) };
	},
	mask(address, length) {
		const prefixLength = Number(length);
		const masked = networkOf({ ...address, prefixLength });
		return { ...address, value: masked, prefixLength: Math.min(prefixLength, address.prefixLength) };
	},
};
