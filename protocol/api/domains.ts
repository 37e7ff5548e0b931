/**
 * The states of a domain, from worst to best. The health of the service's instances belongs to its own route.
 *
 * - `refused`: a route, a reservation or another service has the domain.
 * - `down`: the service has no public route, or the domain's certificate is no longer valid.
 * - `degraded`: the domain works, but its certificate is not being renewed.
 * - `pending`: the domain has never had a certificate, or a balancer has not loaded it yet.
 * - `unknown`: the balancers' reports do not say.
 * - `ok`: every balancer serves the domain.
 */
export const domainStates = ["refused", "down", "degraded", "pending", "unknown", "ok"] as const;

export type DomainState = (typeof domainStates)[number];

/** A domain that was given to a service, as `/v1/disco/domains` returns it. */
export interface Domain {
	readonly Name: string;
	readonly Service: string;
	readonly State: DomainState;
	/** Explains any state but `ok`, such as what the domain's DNS lacks. */
	readonly Problem: string;
}

/** The domains of one service that have the same state and problem. */
export interface DomainGroup extends Omit<Domain, "Name"> {
	readonly Names: readonly string[];
}

/** What one balancer reports about the domains. Those that work are not listed, because there can be thousands. */
export interface DomainsReport {
	/** The `CreateIndex` of the newest domain's key that the balancer has read. */
	readonly Index: number;
	readonly Groups: readonly DomainGroup[];
	/** Set if `Groups` lacks domains that did not fit. */
	readonly IsTruncated?: boolean;
}
