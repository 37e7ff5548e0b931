import type { KeySharing } from "./shared-key.ts";
import type { HostCertificate } from "./types.ts";

/** The result of looking up a host in one source: its certificate, a problem, or both. */
export interface CertificateLookup {
	readonly certificate?: HostCertificate | undefined;
	readonly problem?: string | undefined;
}

/** Obtains and renews certificates from one CA: disco's local CA, or an ACME CA. */
export interface CertificateSource {
	/**
	 * Registers that a host needs a certificate, and returns what is available now. The source obtains and renews the
	 * certificate in the background until `release` is called. Repeated calls for the same host are fine.
	 */
	acquire(host: string, nowMs: number): CertificateLookup;
	/** Stops obtaining and renewing a certificate for a host. */
	release(host: string): void;
	/**
	 * Does any background work that is due. Calls never overlap. `sharing` is undefined until the KV records have been
	 * read and the secret that decrypts them has been loaded.
	 */
	work(sharing: KeySharing | undefined): Promise<void>;
}
