import { createSecureContext, type SecureContext } from "node:tls";
import { BoundedMap } from "../collections/bounded-map.ts";
import { systemCaCerts } from "./system-ca-certs.ts";
import { trustAnchors } from "./trust-anchors.ts";

/** The certificates and the key of a TLS client, in PEM. */
export interface ClientPems {
	/** The CAs that the client trusts. If there are none, it trusts the system's CAs. */
	readonly ca?: readonly string[] | undefined;
	readonly cert?: string | undefined;
	readonly key?: string | undefined;
}

/** Options for `tls.connect`, `https.request` and `https.Agent`. */
export interface ClientTlsOptions {
	readonly secureContext: SecureContext;
	/**
	 * `ca` and `cert` repeat what is in the context, because Node's connection pools compare these fields rather than the
	 * context. Without them, clients with different certificates could share a connection.
	 */
	readonly ca?: string[];
	readonly cert?: string;
}

/**
 * Contexts are cached, because one with the system's CAs takes about 50 ms to create, which is too slow for every
 * connection.
 */
const contexts = new BoundedMap<string, ClientTlsOptions>({ entriesMax: 16 });

/**
 * Returns the options that every TLS client in disco connects with. Throws if the key is unusable; `findKeyProblem`
 * explains why.
 */
export function clientTls({ ca = [], cert, key }: ClientPems = {}): ClientTlsOptions {
	const cacheKey = JSON.stringify([ca, cert, key]);
	const cached = contexts.get(cacheKey);
	if (cached !== undefined) return cached;

	const options = {
		secureContext: createSecureContext({ ca: clientCaCerts(ca), cert, key }),
		...(ca.length === 0 ? {} : { ca: [...ca] }),
		...(cert === undefined ? {} : { cert }),
	};

	contexts.set(cacheKey, options);
	return options;
}

/**
 * Returns Node's `ca` option for a client that cannot use `clientTls`: the given CAs, or the system's if there are
 * none.
 */
export function clientCaCerts(configured: readonly string[] = []): string[] {
	return trustAnchors(configured.length === 0 ? systemCaCerts() : configured);
}
