import { routeKeys } from "../../../lib/routes/index.ts";

const watched = `${routeKeys.state}tls/`;

/** The keys in which balancers share certificates. `ca` is a hash of an ACME directory's URL. */
export const storeKeys = {
	/** Every balancer watches this prefix. The certificates are outside, so that a change does not send all of them again. */
	watched,
	/** A sealed text by which a balancer recognizes the right secret. */
	secretCheck: `${watched}secret-check`,
	localAuthority: `${watched}local-authority`,
	account: `${watched}account`,
	hosts: `${watched}hosts/`,
	/** Lists the imported certificates: when each expires, by its ID. */
	imports: `${watched}imports`,
	/** Has the names that order their own certificates although an imported one is not due; `*` stands for all. */
	dueImports: `${watched}due-imports`,
	certificates: `${routeKeys.state}certificates/`,
	imported: (id: string) => `${routeKeys.state}imported/${id}`,
	/** Each key notes a TXT record that may exist at the DNS provider. */
	challenges: `${watched}challenges/`,
	lock: `${routeKeys.state}lock`,
	limits: (ca: string) => `${watched}limits/${ca}`,
	host: (host: string, ca: string) => `${watched}hosts/${host}/${ca}`,
	certificate: (host: string, ca: string) => `${routeKeys.state}certificates/${host}/${ca}`,
} as const;
