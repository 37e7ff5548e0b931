/** The KV keys in which operators and balancers store route data. */
export const routeKeys = {
	/** `users/NAME` holds `USER:HASH` lines. */
	users: "disco/routes/users/",
	/** `reserved/HOST` lists the services that may use the host, one per line. */
	reserved: "disco/routes/reserved/",
	/** `options/NAME` holds an option set as `OPTION=VALUE` lines. */
	options: "disco/routes/options/",
	/** Each key lists banned clients as `NETWORK END` lines. */
	bans: "disco/routes/bans/",
	/** Balancers write only below this prefix. */
	state: "disco/routes/state/",
	/** Each key holds the name of the service that owns an address. */
	owners: "disco/routes/state/owners/",
	/** Each key holds the sealed certificate that a machine's balancer uses for the mTLS link. */
	links: "disco/routes/state/links/",
	/** The certificate of the CA for local names, as PEM. */
	localAuthority: "disco/routes/state/ca.pem",
} as const;

/** The node of the services that `disco routes add` registers. It has no agent, so the leader checks them. */
export const externalNode = "disco-external";
