import { formatIpAddress, ipAddressFromBytes } from "../../lib/net/ip-address.ts";

/** Returns whether the name is a reverse lookup: `arpa` or a name below it. */
export function isReverseName(name: string): boolean {
	return /(?:^|\.)arpa$/i.test(name);
}

/**
 * Returns the address in a reverse name (RFC 1035 section 3.5, RFC 3596 section 2.5), in the form that
 * `formatIpAddress` produces. For example, `4.3.2.1.in-addr.arpa` yields `1.2.3.4`. Returns undefined if the name does
 * not contain a complete address.
 */
export function parseReverseName(name: string): string | undefined {
	const labels = name.toLowerCase().split(".").reverse();
	const [, family, ...digits] = labels;

	if (family === "in-addr" && digits.length === 4) {
		const isOctet = (part: string) => /^(?:0|[1-9]\d{0,2})$/.test(part) && Number(part) <= 255;
		return digits.every(isOctet) ? digits.join(".") : undefined;
	}

	// An IPv6 name has one label for each of the address's 32 hexadecimal digits.
	if (family !== "ip6" || digits.length !== 32 || !digits.every((digit) => /^[0-9a-f]$/.test(digit))) return undefined;
	const address = ipAddressFromBytes(Buffer.from(digits.join(""), "hex"));
	return address === undefined ? undefined : formatIpAddress(address);
}
