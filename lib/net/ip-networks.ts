import { isIP } from "node:net";
import ipaddr from "ipaddr.js";
import { type IpAddress, parseIpAddress, parseIpBytes } from "./ip-address.ts";

/** The private networks of RFC 1918. */
export const privateIpv4Networks = ["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16"];
/** The loopback, private and link-local networks. */
export const lanNetworks = [
	"127.0.0.0/8",
	...privateIpv4Networks,
	"169.254.0.0/16",
	"::1/128",
	"fc00::/7",
	"fe80::/10",
];
/** The addresses that carriers share between customers (RFC 6598). Tailscale uses them too. */
export const sharedNetwork = "100.64.0.0/10";
/** The addresses for benchmarks (RFC 2544). */
export const benchmarkNetwork = "198.18.0.0/15";

/** An IP network. `bits` is its prefix length. */
export interface Network extends IpAddress {
	readonly bits: number;
}

/** Parses a network such as `10.0.0.0/8`, or a single address. The bits after the prefix are kept. */
export function parseIpNetwork(text: string): Network | undefined {
	const [, host = "", prefixLength] = /^([^/]*)(?:\/(\d{1,3}))?$/.exec(text) ?? [];
	const address = parseIpAddress(host);
	if (address === undefined) return undefined;

	const bits = Number(prefixLength ?? 8 * address.bytes.length);
	return bits > 8 * address.bytes.length ? undefined : { ...address, bits };
}

/** Returns the network with the bits after its prefix cleared. */
export function withoutHostBits({ version, bytes, bits }: Network): Network {
	const mask = (version === 4 ? ipaddr.IPv4 : ipaddr.IPv6).subnetMaskFromPrefixLength(bits).toByteArray();
	return { version, bytes: bytes.map((byte, at) => byte & (mask[at] ?? 0)), bits };
}

export function networksOverlap(a: Network, b: Network): boolean {
	return a.version === b.version && toIpv6(a.bytes).match(toIpv6(b.bytes), ipv6Bits(a.bytes, Math.min(a.bits, b.bits)));
}

/** Returns whether a text is a network in CIDR notation that `ipNetworks` accepts. It must have a prefix length. */
export function isCidr(text: string): boolean {
	const [, host = "", bits] = /^(.+)\/(\d{1,3})$/.exec(text) ?? [];
	return isIP(host) !== 0 && Number(bits) <= (isIP(host) === 4 ? 32 : 128);
}

/** A set of IP networks. */
export interface IpNetworks {
	readonly isEmpty: boolean;
	/**
	 * Returns whether the address is in one of the networks. An IPv4 address and its IPv4-mapped IPv6 form
	 * (`::ffff:10.0.0.1`) are the same, and a zone (`%eth0`) is ignored.
	 */
	has(address: string): boolean;
}

/** Builds a set from networks for which `isCidr` is true, such as `10.0.0.0/8` and `fd00::/8`. */
export function ipNetworks(texts: readonly string[]): IpNetworks {
	const networks = texts.map((text) => {
		const [host = "", bits] = text.split("/");
		const bytes = parseWithoutZone(host);
		if (bytes === undefined || !isCidr(text)) throw new Error(`${text} is not a network`);
		return { base: toIpv6(bytes), bits: ipv6Bits(bytes, Number(bits)) };
	});

	return {
		isEmpty: texts.length === 0,
		has(text) {
			const bytes = parseWithoutZone(text);
			if (bytes === undefined) return false;

			const address = toIpv6(bytes);
			return networks.some(({ base, bits }) => address.match(base, bits));
		},
	};
}

function parseWithoutZone(text: string): Uint8Array | undefined {
	return isIP(text) === 0 ? undefined : parseIpBytes(text.replace(/%.*/, ""));
}

/** Maps an IPv4 address into IPv6, so that addresses of both versions can be compared. */
function toIpv6(bytes: Uint8Array): ipaddr.IPv6 {
	return bytes.length === 4 ? new ipaddr.IPv4([...bytes]).toIPv4MappedAddress() : new ipaddr.IPv6([...bytes]);
}

/** Returns the prefix length that a network has after `toIpv6`. */
function ipv6Bits(bytes: Uint8Array, bits: number): number {
	return bits + 8 * (16 - bytes.length);
}
