import { isIPv4, isIPv6 } from "node:net";
import { DiscoError } from "../../lib/errors.ts";
import { hostAddresses, isAnyAddress, parseSingleAddress } from "./addresses.ts";
import type { Fragment } from "./keys.ts";

/** The addresses at which other agents can reach this one. */
export interface AdvertisedAddresses {
	/** The address for agents in the same datacenter. */
	readonly advertiseAddress: string;
	/** The address for servers in other datacenters. */
	readonly advertiseWanAddress: string;
	/** The node's addresses in the catalog, by tag: `lan`, `lan_ipv4`, `wan` and others. */
	readonly taggedAddresses: Readonly<Record<string, string>>;
}

/**
 * Keys for the gossip bind addresses. This file does not use their values, but validates them, because a mistake would
 * otherwise show up only later, when the agent binds to them.
 */
const validateOnlyKeys = ["serf_lan", "serf_wan"] as const;

/**
 * Returns the addresses to advertise. The default is the bind address or, if the agent binds to all addresses, the
 * first of `machineAddresses`. Fails with `CONFIG_INVALID`.
 */
export function advertisedAddresses(
	fragment: Fragment,
	bindAddress: string,
	machineAddresses: readonly string[] = hostAddresses(),
): AdvertisedAddresses {
	for (const key of validateOnlyKeys) {
		const text = fragment[key] ?? "";
		if (text !== "" && !isAnyAddress(text)) parseSingleAddress(key, text);
	}

	const lan =
		parseReachableAddress("advertise_addr", fragment.advertise_addr) ??
		defaultAdvertiseAddress(bindAddress, machineAddresses);
	const wan = parseReachableAddress("advertise_addr_wan", fragment.advertise_addr_wan) ?? lan;

	return {
		advertiseAddress: lan,
		advertiseWanAddress: wan,
		taggedAddresses: {
			...fragment.tagged_addresses,
			...poolTaggedAddresses("lan", lan, fragment),
			...poolTaggedAddresses("wan", wan, fragment),
		},
	};
}

/**
 * Returns the tagged addresses for the LAN or the WAN. For `lan`, these are `lan` itself, plus `lan_ipv4` and
 * `lan_ipv6` if the node has an address in that family.
 */
function poolTaggedAddresses(pool: "lan" | "wan", address: string, fragment: Fragment): Record<string, string> {
	const prefix = pool === "lan" ? "advertise_addr" : "advertise_addr_wan";
	const ipv4 =
		parseFamilyAddress(`${prefix}_ipv4`, fragment[`${prefix}_ipv4`], isIPv4, "IPv4") ??
		(isIPv4(address) ? address : "");
	const ipv6 =
		parseFamilyAddress(`${prefix}_ipv6`, fragment[`${prefix}_ipv6`], isIPv6, "IPv6") ??
		(isIPv6(address) ? address : "");
	return {
		[pool]: address,
		...(ipv4 === "" ? {} : { [`${pool}_ipv4`]: ipv4 }),
		...(ipv6 === "" ? {} : { [`${pool}_ipv6`]: ipv6 }),
	};
}

function parseFamilyAddress(
	key: string,
	text: string | undefined,
	isInFamily: (address: string) => boolean,
	family: string,
): string | undefined {
	const address = parseReachableAddress(key, text);
	if (address !== undefined && !isInFamily(address)) throw invalid(`${key}: ${address} is not an ${family} address`);
	return address;
}

/** Returns an address that other agents can connect to, or undefined if the key is not set. */
function parseReachableAddress(key: string, text: string | undefined): string | undefined {
	if (text === undefined || text.trim() === "") return undefined;
	const address = parseSingleAddress(key, text);
	if (isAnyAddress(address))
		throw invalid(
			`${key}: other agents cannot connect to the wildcard address ${address}; use a specific address of this machine`,
		);
	return address;
}

function defaultAdvertiseAddress(bindAddress: string, machineAddresses: readonly string[]): string {
	if (!isAnyAddress(bindAddress)) return bindAddress;
	const [first] = machineAddresses;
	if (first !== undefined) return first;
	throw invalid(
		"advertise_addr is missing, and this machine has only a loopback address; set advertise_addr (-advertise) or bind_addr (-bind)",
	);
}

function invalid(text: string): DiscoError {
	return new DiscoError("CONFIG_INVALID", text);
}
