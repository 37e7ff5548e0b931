import { DiscoError } from "../../lib/errors.ts";
import { formatIpAddress } from "../../lib/net/ip-address.ts";
import { type Network, networksOverlap, parseIpNetwork, withoutHostBits } from "../../lib/net/ip-networks.ts";
import { quoteShort } from "../../lib/text/index.ts";

/**
 * Maps each banned network to the time its ban expires, in milliseconds since the Unix epoch. A permanent ban expires
 * at infinity.
 */
export type Bans = Map<string, number>;

/** The shortest prefix that can be banned. */
const bitsMin = 8;
/**
 * The IPv4-mapped IPv6 network, `::ffff:0:0/96`. HAProxy also matches IPv4 clients against it, so banning it would ban
 * all of them.
 */
const mappedIpv4: Network = { version: 6, bytes: new Uint8Array(16).fill(0xff, 10, 12), bits: 96 };

/** Parses an address or a network, and clears the host bits. Error: `NETWORK_INVALID`. */
export function parseCidr(text: string): Network {
	const network = parseIpNetwork(text);
	if (network === undefined)
		throw new DiscoError(
			"NETWORK_INVALID",
			`${quoteShort(text)} is not an IP address or a network such as 198.51.100.0/24`,
		);

	return withoutHostBits(network);
}

/**
 * Returns the canonical form under which a network is banned. Throws `NETWORK_INVALID` if the network is invalid or too
 * wide.
 */
export function parseBannedNetwork(text: string): string {
	const network = parseCidr(text);
	if (network.bits < bitsMin)
		throw new DiscoError(
			"NETWORK_INVALID",
			`${text} is wider than /${bitsMin}; to allow only certain clients, use ROUTE_ALLOW`,
		);
	if (networksOverlap(network, mappedIpv4))
		throw new DiscoError("NETWORK_INVALID", `${text} includes all IPv4 addresses; specify a smaller network`);

	const isSingleAddress = network.bits >= 8 * network.bytes.length;
	return formatIpAddress(network) + (isSingleAddress ? "" : `/${network.bits}`);
}

/**
 * Parses lines of the form `NETWORK END`, where END is a time or `never`. Invalid lines are skipped and returned
 * separately.
 */
export function parseBans(text: string): { readonly bans: Bans; readonly invalid: readonly string[] } {
	const bans: Bans = new Map();
	const invalid: string[] = [];

	for (const line of text.split("\n")) {
		const [network = "", end = "never"] = line.trim().split(/\s+/);
		if (network === "") continue;

		const endMs = end === "never" ? Number.POSITIVE_INFINITY : Date.parse(end);
		try {
			if (Number.isNaN(endMs)) invalid.push(line);
			else bans.set(parseBannedNetwork(network), endMs);
		} catch (error) {
			if (!(error instanceof DiscoError)) throw error;
			invalid.push(line);
		}
	}

	return { bans, invalid };
}

/** Formats the bans that have not expired, one per line. The result is also a valid HAProxy map. */
export function formatBans(bans: Bans, nowMs: number): string {
	return [...bans]
		.filter(([, endMs]) => endMs > nowMs)
		.map(([network, endMs]) => `${network} ${Number.isFinite(endMs) ? new Date(endMs).toISOString() : "never"}\n`)
		.join("");
}
