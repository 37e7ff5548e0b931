import { wildcardForHost } from "../../../lib/routes/index.ts";
import type { HostCertificate } from "../certificates/index.ts";

type ByName = ReadonlyMap<string, HostCertificate>;

/** The lines of HAProxy's `crt-list`. Each line has its own certificate file. */
export interface CertificateEntries {
	/** By filter: a host, or a wildcard with its exceptions, such as `*.example.com !bank.example.com`. */
	readonly entries: ByName;
	filterOf(host: string): string;
}

/**
 * A line must fit in one Runtime API command. If a wildcard has too many exceptions for that, each host gets its own
 * line.
 */
const filterLengthMax = 8_000;

const cache = new WeakMap<ByName, CertificateEntries>();

/**
 * Gives all hosts that share a wildcard certificate a single entry, so that an additional host needs no file and no
 * command.
 */
export function certificateEntries(certificates: ByName): CertificateEntries {
	const found = cache.get(certificates) ?? buildEntries(certificates);
	cache.set(certificates, found);
	return found;
}

function buildEntries(certificates: ByName): CertificateEntries {
	const hasWildcard = ({ names }: HostCertificate) => names?.some((name) => name.startsWith("*"));
	if (![...certificates.values()].some(hasWildcard)) return { entries: certificates, filterOf: (host) => host };

	const siblings = new Map<string, string[]>();
	for (const host of certificates.keys()) {
		const wildcard = wildcardForHost(host) ?? host;
		const hosts = siblings.get(wildcard) ?? [];
		siblings.set(wildcard, hosts);
		hosts.push(host);
	}

	const filters = new Map<string, string>();
	for (const [wildcard, hosts] of siblings) {
		const isShared = (host: string) => certificates.get(host)?.names?.includes(wildcard) === true;
		const owner = certificates.has(wildcard) ? wildcard : hosts.find(isShared);
		if (owner === undefined || !isShared(owner)) continue;

		const shares = (host: string) => certificates.get(host)?.pem === certificates.get(owner)?.pem;
		// List the other hosts as exceptions. Otherwise, HAProxy prefers a wildcard with an ECDSA key to an exact name with
		// an RSA key.
		const filter = [wildcard, ...hosts.filter((host) => !shares(host)).sort()].join(" !");
		if (filter.length <= filterLengthMax) for (const host of hosts.filter(shares)) filters.set(host, filter);
	}

	const filterOf = (host: string) => filters.get(host) ?? host;
	return { entries: new Map([...certificates].map(([host, each]) => [filterOf(host), each])), filterOf };
}

/** Returns the host or wildcard of a filter. */
export function nameInFilter(filter: string): string {
	return filter.replace(/ .*/, "");
}
