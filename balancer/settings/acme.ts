import { DiscoError, errorMessage } from "../../lib/errors.ts";
import { parseRouteHost } from "../../protocol/routes/index.ts";

/** The URLs of Let's Encrypt's ACME directories. */
export const acmeDirectories = {
	production: "https://acme-v02.api.letsencrypt.org/directory",
	staging: "https://acme-staging-v02.api.letsencrypt.org/directory",
} as const;

const dnsProviders = ["cloudflare", "rfc2136", "route53", "command"] as const;
const wildcardsMax = 100;
const waitSecondsMax = 3_600;

type TextKey = `acme-${"email" | "directory" | "ca-file" | "dns-command" | "profile"}` | "dns-provider";
/** The ACME and DNS settings of a `routes` block as the user wrote them, before validation. */
export type AcmeLayer = { readonly [Key in TextKey]?: string | undefined } & {
	readonly "acme-wildcards"?: readonly string[] | undefined;
	readonly "dns-records"?: readonly string[] | undefined;
	readonly "dns-wait"?: number | undefined;
};

/**
 * Returns the ACME settings of a `routes` block, or undefined if it orders no certificates. Error:
 * `CONFIG_VALUE_INVALID`.
 */
export function acmeConfig(layer: AcmeLayer, httpPort: number) {
	const {
		"acme-email": email,
		"acme-directory": directorySetting,
		"acme-ca-file": caFile,
		"acme-profile": profile,
	} = layer;
	const dns = dnsChallengeConfig(layer);

	if (email === undefined) {
		// Other ACME settings without an email address are a mistake. The DNS provider is not an ACME setting if it is only
		// needed for the DNS records.
		const isProviderOnlyForRecords = (layer["dns-records"] ?? []).length > 0 && layer["acme-wildcards"] === undefined;
		const provider = isProviderOnlyForRecords ? undefined : dns.dnsProvider;
		const hasAcmeSettings = [directorySetting, caFile, profile, dns.dnsCommand, provider].some(
			(value) => value !== undefined,
		);
		if (!hasAcmeSettings) return undefined;
		throw invalidRoutesSetting("acme_email", "is missing, so no certificate would be ordered");
	}
	if (!/^[^\s@,<>]+@[^\s@,<>]+$/.test(email))
		throw invalidRoutesSetting("acme_email", `"${email}" is not an email address`);

	const nameOrUrl = directorySetting ?? "production";
	const directory = nameOrUrl === "production" || nameOrUrl === "staging" ? acmeDirectories[nameOrUrl] : nameOrUrl;
	if (!directory.startsWith("https://") || !URL.canParse(directory))
		throw invalidRoutesSetting(
			"acme_directory",
			`"${directory}" is not valid; use an https:// URL, staging or production`,
		);

	return { email, directory, caFile, profile, httpPort, ...dns };
}

function dnsChallengeConfig(layer: AcmeLayer) {
	const { "acme-dns-command": dnsCommand, "dns-wait": seconds } = layer;
	const dnsProvider = parseDnsProvider(layer);
	if (dnsProvider === "command" && dnsCommand === undefined)
		throw invalidRoutesSetting("acme_dns_command", 'is missing, but the DNS provider "command" requires it');
	if (seconds !== undefined && (seconds < 0 || seconds > waitSecondsMax))
		throw invalidRoutesSetting("dns_wait", `must be from 0 to ${waitSecondsMax} seconds`);

	const wildcards = wildcardDomains(layer);
	if (wildcards.length > wildcardsMax)
		throw invalidRoutesSetting("acme_wildcards", `the limit is ${wildcardsMax} domains`);
	if (wildcards.length > 0 && (dnsProvider ?? dnsCommand) === undefined)
		throw invalidRoutesSetting("dns_provider", "is missing, but wildcard certificates require the DNS-01 challenge");

	return { dnsProvider, dnsCommand, wildcards, dnsWaitMs: seconds === undefined ? undefined : seconds * 1_000 };
}

export function parseDnsProvider({ "dns-provider": text }: AcmeLayer) {
	const provider = dnsProviders.find((name) => name === text?.toLowerCase());
	if (text !== undefined && provider === undefined)
		throw invalidRoutesSetting("dns_provider", `"${text}" is not one of ${dnsProviders.join(", ")}`);
	return provider;
}

/**
 * Returns the domains that get a wildcard certificate: those in `acme-wildcards`, and those with a wildcard in
 * `dns-records`. Hosts that share a wildcard record must also share a certificate, because the challenge record for a
 * single host would stop the wildcard record from matching that host.
 */
export function wildcardDomains({ "acme-wildcards": explicit = [], "dns-records": records = [] }: AcmeLayer): string[] {
	const implied = records.filter((each) => each.startsWith("*.")).map((each) => parsePublicDomain(each, "dns_records"));
	return [...new Set([...explicit.map((each) => parsePublicDomain(each, "acme_wildcards")), ...implied])];
}

/** Parses a domain that can exist in public DNS, and removes a leading `*.`. `key` names the setting in the error. */
export function parsePublicDomain(text: string, key: string): string {
	let domain: string;
	try {
		domain = parseRouteHost(text).replace("*.", "");
	} catch (error) {
		throw invalidRoutesSetting(key, errorMessage(error));
	}

	if (!domain.includes(".") || /_|\.(?:\d+|localhost|test|internal)$/.test(domain))
		throw invalidRoutesSetting(key, `"${text}" is not a public domain, such as example.com`);
	return domain;
}

export function invalidRoutesSetting(key: string, text: string): DiscoError {
	return new DiscoError("CONFIG_VALUE_INVALID", `routes.${key}: ${text}`);
}
