import type { Client } from "../../../client/index.ts";
import type { Activity, Clock, Random } from "../../../lib/env/index.ts";
import type { Logger } from "../../../lib/log/index.ts";
import type { ProviderName } from "../dns/providers.ts";

export interface CertificateSettings {
	/** The balancer's data folder, which exists. Only its owner can read it. */
	readonly dataDir: string;
	/** The secret that seals private keys. The first balancer creates it. */
	readonly keyFile: string;
	/** Creates no secret and writes no keys before a host needs a certificate. */
	readonly waitsForHosts?: boolean;
	/** A folder with the user's PEM files. */
	readonly dir: string | undefined;
	/** Undefined if no authority is to be asked. */
	readonly acme:
		| {
				readonly email: string;
				readonly directory: string;
				readonly caFile: string | undefined;
				/** Gets `present` or `cleanup`, the name of a TXT record and its value as further arguments. */
				readonly dnsCommand: string | undefined;
				/** With `command`, all hosts use `dnsCommand`. Otherwise only wildcards outside of the provider's zones do. */
				readonly dnsProvider?: ProviderName | "command" | undefined;
				/** A fixed wait for new records, which replaces the questions to name servers. */
				readonly dnsWaitMs?: number | undefined;
				/** The domains that share one certificate with the hosts directly below them. */
				readonly wildcards?: readonly string[];
				readonly profile?: string | undefined;
				/** The port at which hosts are asked whether a balancer answers, before a certificate is ordered. */
				readonly httpPort: number;
		  }
		| undefined;
}

export interface CertificateDependencies {
	readonly client: Client;
	readonly clock: Clock;
	/** Without it, the background work never slows down. */
	readonly activity?: Activity;
	readonly random: Random;
	readonly log: Logger;
	/** Called after `Certificates.state` has changed. */
	readonly onChange: () => void;
}

export interface HostCertificate {
	readonly source: "file" | "local" | "acme";
	/** The chain and then its private key, which is known to match. It has no empty lines, and at most 14,000 bytes. */
	readonly pem: string;
	readonly notAfterMs: number;
	/** Only files have it, because the balancer obtains no certificate that is not valid yet. */
	readonly notBeforeMs?: number;
	/** The names in it. Hosts below a wildcard in this list share one file, and one entry in HAProxy. */
	readonly names?: readonly string[];
}

export interface CertificateState {
	/** By wanted host. A certificate that has not changed stays the same object. */
	readonly certificates: ReadonlyMap<string, HostCertificate>;
	/** By wanted host: why it has no certificate, or why its certificate is not renewed. The texts contain no secrets. */
	readonly problems: ReadonlyMap<string, string>;
	/** Thumbprint of the shared ACME account. A balancer answers `/.well-known/acme-challenge/TOKEN` with `TOKEN.THUMBPRINT` if the token is its own. */
	readonly thumbprint: string | undefined;
	/** The HTTP-01 tokens of open orders, by host. */
	readonly tokens?: ReadonlyMap<string, readonly string[]>;
}

/** Finds, orders and renews the certificates of a balancer. */
export interface Certificates {
	/** Resolves when the certificates on disk are read. It does not wait for the agent. */
	start(): Promise<void>;
	/** Follows the shared certificates and the files until the signal is aborted. It can be called again after a failure. */
	run(signal: AbortSignal): Promise<void>;
	/** Sets the hosts and wildcards that need a certificate. `state` has those that are at hand immediately afterwards. */
	want(hosts: ReadonlySet<string>): void;
	state(): CertificateState;
	close(): Promise<void>;
}
