import { isIP } from "node:net";
import ipaddr from "ipaddr.js";

/** An IP address as 4 or 16 bytes in network order. */
export interface IpAddress {
	readonly version: 4 | 6;
	readonly bytes: Uint8Array;
}

/**
 * Parses an IP address as Go's `net.ParseIP` does: IPv4 may not have leading zeros, and IPv6 may not have a zone. An
 * IPv4-mapped IPv6 address becomes an IPv4 address. Returns undefined for anything else, such as a host name.
 */
export function parseIpAddress(text: string): IpAddress | undefined {
	const bytes = parseIpBytes(text);
	return bytes === undefined ? undefined : ipAddressFromBytes(bytes);
}

/** Like `parseIpAddress`, but an IPv4-mapped IPv6 address keeps its 16 bytes. */
export function parseIpBytes(text: string): Uint8Array | undefined {
	// Node decides what is valid, because ipaddr.js also accepts forms such as `10.1` and `0xa000001`.
	const version = text.includes("%") ? 0 : isIP(text);
	if (version === 0) return undefined;
	if (version === 4) return new Uint8Array(text.split(".").map(Number));

	// ipaddr.js would read `::10.0.0.1` as `::ffff:10.0.0.1`, which is another address.
	return new Uint8Array(ipaddr.IPv6.parse(text.replace(/^::(?=\d+\.)/, "::0:")).toByteArray());
}

/**
 * Returns the address with these 4 or 16 bytes; an IPv4-mapped IPv6 address becomes an IPv4 address. Returns undefined
 * for any other length.
 */
export function ipAddressFromBytes(bytes: Uint8Array): IpAddress | undefined {
	if (bytes.length === 4) return { version: 4, bytes };
	if (bytes.length !== 16) return undefined;
	const isIpv4Mapped = bytes.subarray(0, 10).every((byte) => byte === 0) && bytes[10] === 0xff && bytes[11] === 0xff;
	return isIpv4Mapped ? { version: 4, bytes: bytes.slice(12) } : { version: 6, bytes };
}

/** Returns the address as 8 or 32 lower-case hex digits, as in the DNS name `<hex>.addr.<domain>`. */
export function ipAddressHex(address: IpAddress): string {
	return Buffer.from(address.bytes).toString("hex");
}

/** Formats an address in its canonical form, which for IPv6 is defined by RFC 5952. */
export function formatIpAddress({ version, bytes }: IpAddress): string {
	return version === 4 ? bytes.join(".") : new ipaddr.IPv6([...bytes]).toRFC5952String();
}

/** Returns `host:port`, with brackets around an IPv6 address. */
export function hostPort(host: string, port: number): string {
	return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}
