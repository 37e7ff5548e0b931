import type { Client } from "../../client/index.ts";
import type { Activity, Clock, Random } from "../../lib/env/index.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { ProviderName } from "../dns/providers.ts";

export interface CertificateSettings {
	/** The balancer's data directory. It already exists, and only its owner can read it. */
	readonly dataDir: string;
	/** The file with the secret that encrypts private keys in the KV store. The first balancer creates it. */
	readonly keyFile: string;
	/** Whether to delay creating the secret, and writing anything to the KV store, until a host needs a certificate. */
	readonly waitsForHosts?: boolean;
	/** A directory with the user's PEM files. */
	readonly dir: string | undefined;
	/** Undefined if no ACME CA is to be used. */
	readonly acme:
		| {
				readonly email: string;
				/** The URL of the CA's ACME directory. */
				readonly directory: string;
				/** A file with the root certificate that verifies the ACME server. */
				readonly caFile: string | undefined;
				/**
				 * The user's command for DNS-01 challenges. It gets three additional arguments: `present` or `cleanup`, the
				 * name of a TXT record, and its value.
				 */
				readonly dnsCommand: string | undefined;
				/**
				 * The DNS provider for DNS-01 challenges. If it is `command`, all hosts use `dnsCommand`. Otherwise only
				 * wildcards outside the provider's zones use `dnsCommand`.
				 */
				readonly dnsProvider?: ProviderName | "command" | undefined;
				/** A fixed time to wait for new records, instead of polling the name servers. */
				readonly dnsWaitMs?: number | undefined;
				/** The domains that share one certificate with the hosts directly below them. */
				readonly wildcards?: readonly string[];
				readonly profile?: string | undefined;
				/** The HTTP port on which to check, before an order, that requests for a host reach a balancer. */
				readonly httpPort: number;
		  }
		| undefined;
}

export interface CertificateDependencies {
	readonly client: Client;
	readonly clock: Clock;
	readonly activity: Activity;
	readonly random: Random;
	readonly log: Logger;
	/** Called after `Certificates.state` has changed. */
	readonly onChange: () => void;
}

export interface HostCertificate {
	/** `file`: the user's directory. `local`: disco's local CA. `acme`: an ACME CA, including imported certificates. */
	readonly source: "file" | "local" | "acme";
	/**
	 * The chain followed by its private key, which is known to match. The text has no empty lines and is at most 14,000
	 * bytes long.
	 */
	readonly pem: string;
	readonly notAfterMs: number;
	/** Set only for the user's files, because certificates from the other sources are always valid from the start. */
	readonly notBeforeMs?: number;
	/**
	 * The names that the certificate covers. Hosts under a wildcard in this list share one file and one entry in HAProxy.
	 */
	readonly names?: readonly string[];
}

export interface CertificateState {
	/** The certificate of each host that was passed to `setHosts`. An unchanged certificate remains the same object. */
	readonly certificates: ReadonlyMap<string, HostCertificate>;
	/**
	 * For each host with a problem, why it has no certificate or why its certificate is not being renewed. The texts
	 * contain no secrets.
	 */
	readonly problems: ReadonlyMap<string, string>;
	/**
	 * The thumbprint of the shared ACME account. If TOKEN belongs to an order by one of the balancers, each balancer
	 * responds to `/.well-known/acme-challenge/TOKEN` with `TOKEN.THUMBPRINT`.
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
	 * Watches the KV store and the user's files, and renews certificates, until the signal is aborted. It can be called
	 * again after a failure.
	 */
	run(signal: AbortSignal): Promise<void>;
	/**
	 * Sets the hosts and wildcards that need a certificate. Certificates that are already available appear in `state`
	 * immediately. `domains` are further hosts, which were given to services, each with the time at which it was last
	 * added. Nothing is ordered for one of these unless its DNS leads to a balancer.
	 */
	setHosts(hosts: ReadonlySet<string>, domains?: ReadonlyMap<string, number>): void;
	state(): CertificateState;
	close(): Promise<void>;
}
