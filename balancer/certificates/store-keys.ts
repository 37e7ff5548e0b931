import { routeKeys } from "../../protocol/routes/index.ts";

const watched = `${routeKeys.state}tls/`;

/** The KV keys through which balancers share certificates. `caHash` is the hash of a CA's ACME directory URL. */
export const storeKeys = {
	/**
	 * Every balancer watches this prefix. The certificates themselves are stored outside it, because every change resends
	 * all keys under the prefix.
	 */
	watched,
	/** An encrypted value that lets a balancer verify that it has the right secret. */
	secretCheck: `${watched}secret-check`,
	/** The key and certificate of the local CA. */
	localAuthority: `${watched}local-authority`,
	/** The key of the ACME account. */
	account: `${watched}account`,
	/** The prefix of the host records, which hold the ordering state of each host. */
	hosts: `${watched}hosts/`,
	/** Maps the ID of each imported certificate to its expiry time. */
	imports: `${watched}imports`,
	/**
	 * Lists the names that must order their own certificates now, even though their imported certificate is not due for
	 * renewal; `*` means all names.
	 */
	dueImports: `${watched}due-imports`,
	/** The prefix of the encrypted certificates that were ordered from an ACME CA. */
	certificates: `${routeKeys.state}certificates/`,
	imported: (id: string) => `${routeKeys.state}imported/${id}`,
	/** Each key under this prefix tracks a temporary DNS record that may still have to be removed at the provider. */
	challenges: `${watched}challenges/`,
	/** Only the balancer that holds this lock orders certificates. */
	lock: `${routeKeys.state}lock`,
	limits: (caHash: string) => `${watched}limits/${caHash}`,
	host: (host: string, caHash: string) => `${watched}hosts/${host}/${caHash}`,
	certificate: (host: string, caHash: string) => `${routeKeys.state}certificates/${host}/${caHash}`,
} as const;
