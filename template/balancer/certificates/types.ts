import type { Client } from "../../../client/index.ts";
import type { Activity, Clock, Random } from "../../../lib/env/index.ts";
import type { Logger } from "../../../lib/log/index.ts";
import type { ProviderName } from "../dns/providers.ts";

export interface CertificateSettings {
	/** The balancer's data directory. It already exists, and only its owner can read it. */
	readonly dataDir: string;
	/** The file with the secret that seals private keys. The first balancer creates it. */
	readonly keyFile: string;
	/** Whether to delay creating the secret and writing keys until a host needs a certificate. */
	readonly waitsForHosts?: boolean;
	/** A directory with the user's PEM files. */
	readonly dir: string | undefined;
	/** Undefined if no ACME CA is to be used. */
	readonly acme:
		| {
				readonly email: string;
				readonly directory: string;
				readonly caFile: string | undefined;
				/** Called with three additional arguments: `present` or `cleanup`, the name of a TXT record, and its value. */
				readonly dnsCommand: string | undefined;
				/** With `command`, all hosts use `dnsCommand`. Otherwise only wildcards outside the provider's zones use it. */
				readonly dnsProvider?: ProviderName | "command" | undefined;
				/** A fixed time to wait for new records, instead of polling the name servers. */
				readonly dnsWaitMs?: number | undefined;
				/** The domains that share one certificate with the hosts directly below them. */
				readonly wildcards?: readonly string[];
				readonly profile?: string | undefined;
				/** The port on which a host is checked for a responding balancer before a certificate is ordered. */
				readonly httpPort: number;
		  }
		| undefined;
}

export interface CertificateDependencies {
	readonly client: Client;
	readonly clock: Clock;
	/** Lets the background work slow down when idle. Without it, the work always runs at full rate. */
	readonly activity?: Activity;
	readonly random: Random;
	readonly log: Logger;
	/** Called after `Certificates.state` has changed. */
	readonly onChange: () => void;
}

export interface HostCertificate {
	readonly source: "file" | "local" | "acme";
	/**
	 * The chain followed by its private key, which is known to match. The text has no empty lines and is at most 14,000
	 * bytes long.
	 */
	readonly pem: string;
	readonly notAfterMs: number;
	/** Set only for files, because the balancer never obtains a certificate that is not yet valid. */
	readonly notBeforeMs?: number;
	/**
	 * The names that the certificate covers. Hosts under a wildcard in this list share one file and one entry in HAProxy.
	 */
	readonly names?: readonly string[];
}

export interface CertificateState {
	/** The certificate of each wanted host. An unchanged certificate remains the same object. */
	readonly certificates: ReadonlyMap<string, HostCertificate>;
	/**
	 * For each wanted host, why it has no certificate or why its certificate is not being renewed. The texts contain no
	 * secrets.
	 */
	readonly problems: ReadonlyMap<string, string>;
	/**
	 * The thumbprint of the shared ACME account. For its own tokens, a balancer responds to
	 * `/.well-known/acme-challenge/TOKEN` with `TOKEN.THUMBPRINT`.
	 */
	readonly thumbprint: string | undefined;
	/** The HTTP-01 tokens of open orders, by host. */
	readonly tokens?: ReadonlyMap<string, readonly string[]>;
}

/** Finds, orders and renews the certificates of a balancer. */
export interface Certificates {
	/** Resolves once the certificates on disk have been read. It does not wait for the agent. */
	start(): Promise<void>;
	/**
	 * Follows the shared certificates and the files until the signal is aborted. It can be called again after a failure.
	 */
	run(signal: AbortSignal): Promise<void>;
	/**
	 * Sets the hosts and wildcards that need a certificate. Certificates that are already available appear in `state`
	 * immediately.
	 */
	want(hosts: ReadonlySet<string>): void;
	state(): CertificateState;
	close(): Promise<void>;
}
