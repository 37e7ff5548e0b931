import { routeKeys } from "../../../lib/routes/index.ts";

const watched = `${routeKeys.state}tls/`;

/** The KV keys through which balancers share certificates. `ca` is a hash of an ACME directory's URL. */
export const storeKeys = {
	/**
	 * Every balancer watches this prefix. The certificates are stored outside it, so that a change does not resend all of
	 * them.
	 */
	watched,
	/** A sealed text that lets a balancer verify that it has the right secret. */
	secretCheck: `${watched}secret-check`,
	localAuthority: `${watched}local-authority`,
	account: `${watched}account`,
	hosts: `${watched}hosts/`,
	/** Maps the ID of each imported certificate to its expiry time. */
	imports: `${watched}imports`,
	/**
	 * Lists the names that must order their own certificates even though the imported one is not due; `*` means all
	 * names.
	 */
	dueImports: `${watched}due-imports`,
	certificates: `${routeKeys.state}certificates/`,
	imported: (id: string) => `${routeKeys.state}imported/${id}`,
	/** Each key tracks a TXT record that may exist at the DNS provider. */
	challenges: `${watched}challenges/`,
	lock: `${routeKeys.state}lock`,
	limits: (ca: string) => `${watched}limits/${ca}`,
	host: (host: string, ca: string) => `${watched}hosts/${host}/${ca}`,
	certificate: (host: string, ca: string) => `${routeKeys.state}certificates/${host}/${ca}`,
} as const;
