/**
 * A subject is what one order requests: a host, a wildcard, or a domain together with its wildcard. The shared records
 * use it in place of a host name.
 */

export function domainSubject(domain: string): string {
	return `${domain},*.${domain}`;
}

export function namesIn(subject: string): readonly string[] {
	return subject.split(",");
}

/** Returns the domain subjects whose certificates would cover a host. */
export function coveringDomainSubjects(host: string): readonly string[] {
	return [host.slice(host.indexOf(".") + 1), host].map(domainSubject);
}

export function hasWildcard(subject: string): boolean {
	return subject.includes("*");
}

/** Returns the name of the challenge's TXT records. A domain and its wildcard share this name. */
export function challengeName(subject: string): string {
	return `_acme-challenge.${subject.replace(/^.*\*\./, "")}`;
}
