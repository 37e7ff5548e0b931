import { formatIpAddress, parseIpAddress } from "../../lib/net/ip-address.ts";
import { type AcmeLayer, invalidRoutesSetting, parseDnsProvider, parsePublicDomain, wildcardDomains } from "./acme.ts";

const domainsMax = 100;
const addressesMax = 4;

/**
 * Returns the settings for the DNS records that a `routes` block manages, or undefined if it manages none. Error:
 * `CONFIG_VALUE_INVALID`.
 */
export function dnsRecordsConfig(layer: AcmeLayer & { readonly "public-address"?: readonly string[] | undefined }) {
	const { "dns-records": given = [], "public-address": addresses = [] } = layer;
	if (given.length === 0) return undefined;
	if (given.length > domainsMax) throw invalidRoutesSetting("dns_records", `the limit is ${domainsMax} domains`);
	if (addresses.length > addressesMax)
		throw invalidRoutesSetting("public_address", `the limit is ${addressesMax} addresses`);

	const provider = parseDnsProvider(layer);
	if (provider === undefined || provider === "command")
		throw invalidRoutesSetting(
			"dns_provider",
			"must be cloudflare, rfc2136 or route53, so that the balancer can manage DNS records",
		);

	return {
		provider,
		domains: given.map((each) => parsePublicDomain(each, "dns_records")),
		/** The domains whose hosts share one record. */
		wildcards: wildcardDomains(layer),
		/** Undefined if the balancer uses the addresses of its machine. */
		addresses: addresses.length === 0 ? undefined : addresses.filter((each) => each !== "none").map(parsePublicAddress),
	} as const;
}

function parsePublicAddress(given: string): string {
	const parsed = given.includes("%") ? undefined : parseIpAddress(given);
	const address = parsed && formatIpAddress(parsed);
	if (address === undefined || address === "0.0.0.0" || address === "::")
		throw invalidRoutesSetting(
			"public_address",
			`"${given}" is not the IP address of a machine; specify such an address, or "none"`,
		);
	return address;
}
