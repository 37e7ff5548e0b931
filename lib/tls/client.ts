import { createSecureContext, type SecureContext } from "node:tls";
import { BoundedMap } from "../collections/bounded-map.ts";
import { systemCaCerts } from "./system-ca-certs.ts";
import { trustAnchors } from "./trust-anchors.ts";

/** The certificates and the key of a TLS client, in PEM. */
export interface ClientPems {
	/** The authorities that it trusts. If there are none, it trusts those of the system. */
	readonly ca?: readonly string[] | undefined;
	readonly cert?: string | undefined;
	readonly key?: string | undefined;
}

/** Options for `tls.connect`, `https.request` and `https.Agent`. */
export interface ClientTlsOptions {
	readonly secureContext: SecureContext;
	/** Node's pools of connections compare these fields and not the context, so clients with other certificates share no connection. */
	readonly ca?: string[];
	readonly cert?: string;
}

/** A context with the system's authorities takes about 50 ms to create, which is too much for each connection. */
const contexts = new BoundedMap<string, ClientTlsOptions>({ entriesMax: 16 });

/** Returns the options with which every TLS client of disco connects. Throws if the key cannot be used; `keyFault` says why. */
export function clientTls({ ca = [], cert, key }: ClientPems = {}): ClientTlsOptions {
	const name = JSON.stringify([ca, cert, key]);
	const known = contexts.get(name);
	if (known !== undefined) return known;
	const options = {
		secureContext: createSecureContext({ ca: clientCaCerts(ca), cert, key }),
		...(ca.length === 0 ? {} : { ca: [...ca] }),
		...(cert === undefined ? {} : { cert }),
	};
	contexts.set(name, options);
	return options;
}

/** Returns Node's option `ca` for a client that cannot use `clientTls`: these authorities, or the system's if there are none. */
export function clientCaCerts(configured: readonly string[] = []): string[] {
	return trustAnchors(configured.length === 0 ? systemCaCerts() : configured);
}
