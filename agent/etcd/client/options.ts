import type { Clock } from "../../../lib/env/index.ts";
import type { Logger } from "../../../lib/log/index.ts";

export interface Endpoint {
	/** A name or an IP address, without brackets. */
	readonly host: string;
	readonly port: number;
}

export interface TlsFiles {
	/** The files' contents, in PEM. Without `ca`, Node's built-in CAs are trusted. */
	readonly ca?: string;
	readonly cert?: string;
	readonly key?: string;
	/** The name that the server's certificate must match, instead of the host name. */
	readonly serverName?: string;
}

/**
 * How to reach etcd. The functions are called again for each new connection or login, so that replaced files take
 * effect.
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
