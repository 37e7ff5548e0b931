import { wildcardForHost } from "../../protocol/routes/index.ts";
import type { HostCertificate } from "../certificates/index.ts";

type ByName = ReadonlyMap<string, HostCertificate>;

/**
 * The lines of HAProxy's `crt-list`. Each line has its own certificate file, and an SNI filter that says which host
 * names it serves.
 */
export interface CertificateEntries {
	/**
	 * The certificate for each filter. A filter is a host, or a wildcard with its exceptions, such as
	 * `*.example.com !bank.example.com`.
	 */
	readonly entries: ByName;
	/** Returns the filter of the line that serves a host. */
	filterForHost(host: string): string;
}

/**
 * A line must fit in one Runtime API command. If a wildcard has too many exceptions for that, each host gets its own
 * line.
 */
const filterLengthMax = 8_000;

const cache = new WeakMap<ByName, CertificateEntries>();

/**
 * Turns the certificates by host into `crt-list` entries. All hosts that share a wildcard certificate get a single
 * entry, so that an additional host needs no new file and no Runtime API command.
 */
export function certificateEntries(certificates: ByName): CertificateEntries {
	const found = cache.get(certificates) ?? buildEntries(certificates);
	cache.set(certificates, found);
	return found;
}

function buildEntries(certificates: ByName): CertificateEntries {
	const hasWildcard = ({ names }: HostCertificate) => names?.some((name) => name.startsWith("*"));
	if (![...certificates.values()].some(hasWildcard)) return { entries: certificates, filterForHost: (host) => host };

	const hostsByWildcard = new Map<string, string[]>();
	for (const host of certificates.keys()) {
		const wildcard = wildcardForHost(host) ?? host;
		const hosts = hostsByWildcard.get(wildcard) ?? [];
		hostsByWildcard.set(wildcard, hosts);
		hosts.push(host);
	}

	const filters = new Map<string, string>();
	for (const [wildcard, hosts] of hostsByWildcard) {
		// Find the host whose wildcard certificate the entry will use. The wildcard's own route takes precedence.
		const hasWildcardCertificate = (host: string) => certificates.get(host)?.names?.includes(wildcard) === true;
		const owner = certificates.has(wildcard) ? wildcard : hosts.find(hasWildcardCertificate);
		if (owner === undefined || !hasWildcardCertificate(owner)) continue;

		// List the hosts with other certificates as exceptions. Otherwise, HAProxy would prefer a wildcard with an ECDSA
		// key to an exact name with an RSA key.
		const hasSameCertificate = (host: string) => certificates.get(host)?.pem === certificates.get(owner)?.pem;
		const exceptions = hosts.filter((host) => !hasSameCertificate(host)).sort();
		const filter = [wildcard, ...exceptions].join(" !");
		if (filter.length > filterLengthMax) continue;

		for (const host of hosts.filter(hasSameCertificate)) filters.set(host, filter);
	}

	const filterForHost = (host: string) => filters.get(host) ?? host;
	return { entries: new Map([...certificates].map(([host, each]) => [filterForHost(host), each])), filterForHost };
}

/** Returns the host or wildcard of a filter. */
export function nameInFilter(filter: string): string {
	return filter.replace(/ .*/, "");
}
