/** The KV keys in which operators and balancers store route data. */
export const routeKeys = {
	/** `users/NAME` holds `USER:HASH` lines. */
	users: "disco/routes/users/",
	/** `reserved/HOST` lists the services that may use the host, one per line. */
	reserved: "disco/routes/reserved/",
	/** `options/NAME` holds an option set as `OPTION=VALUE` lines. */
	options: "disco/routes/options/",
	/** `domains/SERVICE/DOMAIN` gives a domain to a service. */
	domains: "disco/routes/domains/",
	/** Each key lists banned clients as `NETWORK END` lines. */
	bans: "disco/routes/bans/",
	/** Balancers write only below this prefix. */
	state: "disco/routes/state/",
	/** Each key holds the name of the service that owns an address. */
	owners: "disco/routes/state/owners/",
	/** Each key holds the encrypted certificate that a machine's balancer uses for the mTLS link. */
	links: "disco/routes/state/links/",
	/** The certificate (PEM) of the local CA, which signs certificates for local host names. */
	localAuthority: "disco/routes/state/ca.pem",
} as const;

/**
 * The catalog node on which `disco routes add` registers external services. This node has no agent, so the leader runs
 * their health checks.
 */
export const externalNode = "disco-external";

/** Parses the services for which a host is reserved. */
export function parseReservation(text: string): readonly string[] {
	const names = text.split(/[\r\n,]+/).map((name) => name.trim());
	return names.filter((name) => name !== "");
}
