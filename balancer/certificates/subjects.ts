/**
 * A subject is what one order requests a certificate for: a host (`shop.example.com`), a wildcard (`*.example.com`), or
 * a domain together with its wildcard (`example.com,*.example.com`), which is called a domain subject. The KV records
 * and the ordering code use subjects wherever they take a `host`.
 */

export function domainSubject(domain: string): string {
	return `${domain},*.${domain}`;
}

export function namesIn(subject: string): readonly string[] {
	return subject.split(",");
}

/** Returns the two domain subjects whose certificates would cover a host: that of its parent domain, and its own. */
export function coveringDomainSubjects(host: string): readonly string[] {
	return [host.slice(host.indexOf(".") + 1), host].map(domainSubject);
}

export function hasWildcard(subject: string): boolean {
	return subject.includes("*");
}

/** Returns the DNS name of the TXT records for a DNS-01 challenge. A domain and its wildcard share this name. */
export function challengeName(subject: string): string {
	return `_acme-challenge.${subject.replace(/^.*\*\./, "")}`;
}
