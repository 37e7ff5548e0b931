import { tlsSuites } from "../../lib/tls/interface-tls.ts";

/** The TLS 1.2 ciphers that `-tls-ciphers` accepts, by their OpenSSL names. */
export const knownCiphers: readonly string[] = Object.values(tlsSuites);

/** This name stands for all known ciphers. */
export const allCiphers = "ecdhe";

/**
 * Returns the ciphers that a name in `-tls-ciphers` stands for, or undefined if it is unknown. Unknown names are
 * rejected because the result is written to the balancer's configuration file.
 */
export function resolveCipherName(name: string): readonly string[] | undefined {
	if (name.toLowerCase() === allCiphers) return knownCiphers;
	return knownCiphers.includes(name.toUpperCase()) ? [name.toUpperCase()] : undefined;
}
