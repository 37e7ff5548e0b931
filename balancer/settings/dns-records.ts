import { formatIpAddress, parseIpAddress } from "../../lib/net/ip-address.ts";
import { type AcmeLayer, invalidRoutesSetting, parseDnsProvider, parsePublicDomain, wildcardDomains } from "./acme.ts";

const domainsMax = 100;
const addressesMax = 4;

/**
 * Returns the settings for the DNS records that a `routes` block manages, or undefined if it manages none. Error:
 * `CONFIG_VALUE_INVALID`.
 */
export function dnsRecordsConfig(layer: AcmeLayer & { readonly "public-address"?: readonly string[] | undefined }) {
	const { "dns-records": domains = [], "public-address": addresses = [] } = layer;
	if (domains.length === 0) return undefined;
	if (domains.length > domainsMax) throw invalidRoutesSetting("dns_records", `the limit is ${domainsMax} domains`);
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
		domains: domains.map((each) => parsePublicDomain(each, "dns_records")),
		/** The domains whose hosts share one wildcard record. */
		wildcards: wildcardDomains(layer),
		/**
		 * The addresses to publish. Undefined means that the machine's own addresses are detected, and `none` results in an
		 * empty list.
		 */
		addresses: addresses.length === 0 ? undefined : addresses.filter((each) => each !== "none").map(parsePublicAddress),
	} as const;
}

function parsePublicAddress(text: string): string {
	// An IPv6 address with a zone, such as `%eth0`, is only valid on the local link.
	const parsed = text.includes("%") ? undefined : parseIpAddress(text);
	const address = parsed && formatIpAddress(parsed);
	if (address === undefined || address === "0.0.0.0" || address === "::")
		throw invalidRoutesSetting(
			"public_address",
			`"${text}" is not the IP address of a machine; specify this machine's public address, or "none"`,
		);
	return address;
}
