import type { Clock } from "../../../lib/env/index.ts";
import type { Logger } from "../../../lib/log/index.ts";

export interface Endpoint {
	/** A name or an IP address, without brackets. */
	readonly host: string;
	readonly port: number;
}

/** The contents of the TLS files for connections to etcd. */
export interface TlsFiles {
	/** The CA certificate in PEM. Without it, Node's built-in CAs are trusted. */
	readonly ca?: string;
	/** The client's certificate in PEM. */
	readonly cert?: string;
	/** The client's private key in PEM. */
	readonly key?: string;
	/** The name that the server's certificate must match, instead of the host name. */
	readonly serverName?: string;
}

/**
 * How to reach etcd. `tls` and `password` are functions that are called for each new connection or login, so that
 * changes to the underlying files take effect without a restart.
 */
export interface EtcdClientOptions {
	/** Must not be empty. */
	readonly endpoints: readonly Endpoint[];
	/** Absent without TLS. Fails with a `DiscoError` if a file cannot be read. */
	readonly tls?: () => TlsFiles;
	/** Absent without a login. */
	readonly login?: { readonly user: string; readonly password: () => string };
	readonly clock: Clock;
	readonly logger: Logger;
}
