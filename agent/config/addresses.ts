import { isIP } from "node:net";
import { networkInterfaces } from "node:os";
import { DiscoError } from "../../lib/errors.ts";
import { isPrivateIpv4, privateAddresses } from "../../lib/net/machine-addresses.ts";

/** Returns whether an address is a wildcard (`0.0.0.0` or `::`), which stands for all addresses of the machine. */
export function isAnyAddress(address: string): boolean {
	return address === "0.0.0.0" || address === "::" || address === "[::]";
}

/**
 * Parses a space-separated list of IP addresses or `unix:///path` sockets. Fails with `CONFIG_INVALID`. `key` is the
 * configuration key, for the error message.
 */
export function parseAddresses(key: string, text: string): string[] {
	const addresses = text.split(/\s+/).filter((part) => part !== "");
	if (addresses.length === 0)
		throw new DiscoError("CONFIG_INVALID", `${key}: expected an address, found an empty string`);

	return addresses.map((input) => {
		const address = input.replace(/^\[(.*)\]$/, "$1");
		if (address === "localhost") return "127.0.0.1";
		if (isIP(address) === 0 && !address.startsWith("unix://")) {
			throw new DiscoError(
				"CONFIG_INVALID",
				`${key}: ${JSON.stringify(input)} is not an IP address or unix:///path${addressAdvice(input)}`,
			);
		}
		return address;
	});
}

/** Returns a hint to append to the error if the address has a common mistake, or else an empty string. */
function addressAdvice(input: string): string {
	if (/[,;]$|,/.test(input)) return "; separate addresses with spaces";
	if (/^\d+\.\d+\.\d+\.\d+:\d+$|^\]:\d+$/.test(input))
		return "; set the port separately, for example with ports.http (-http-port)";
	if (/\/\d+$/.test(input)) return "; remove the network prefix length";
	if (/^[a-z][a-z0-9.-]*\d$/i.test(input))
		return `; for the address of an interface, use {{ GetInterfaceIP "${input}" }}`;
	return "";
}

/** Parses exactly one address, by the same rules as `parseAddresses`. */
export function parseSingleAddress(key: string, text: string): string {
	const [first, second] = parseAddresses(key, text);
	if (first === undefined || second !== undefined) {
		throw new DiscoError("CONFIG_INVALID", `${key}: expected one address, found ${JSON.stringify(text)}`);
	}
	return first;
}

/** Parses the address of a DNS server: `1.2.3.4`, `1.2.3.4:53` or `[::1]:53`. The default port is 53. */
export function parseRecursor(text: string): { readonly host: string; readonly port: number } {
	const match = /^(?:\[([^\]]+)\]|([^:[\]]+))(?::(\d{1,5}))?$/.exec(text);
	const host = match?.[1] ?? match?.[2] ?? text;
	const port = Number(match?.[3] ?? 53);
	if (isIP(host) === 0 || isAnyAddress(host) || port < 1 || port > 65535) {
		throw new DiscoError(
			"CONFIG_INVALID",
			`recursors: "${text}" is not the IP address of a DNS server, such as 10.0.0.2 or 10.0.0.2:53`,
		);
	}
	return { host, port };
}

/** Returns the IPv4 addresses of this machine except loopback, private ones (RFC 1918) first. */
export function hostAddresses(): string[] {
	const addresses = Object.values(networkInterfaces())
		.flatMap((entries) => entries ?? [])
		.filter((entry) => entry.family === "IPv4" && !entry.internal)
		.map((entry) => entry.address);
	const preferred = privateAddresses(networkInterfaces()).filter((address) => addresses.includes(address));
	return [...new Set([...preferred, ...addresses.filter(isPrivateIpv4), ...addresses])];
}
