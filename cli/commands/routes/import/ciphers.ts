/**
 * Translates `cipherSuites`. The balancer has a single list for all hosts, whereas Traefik has one per set of TLS
 * options.
 */
import { allCiphers, knownCiphers } from "../../../../balancer/settings/index.ts";
import { tlsSuites } from "../../../../lib/tls/index.ts";
import { type Settings, splitList } from "../../../../registrator/importers/index.ts";
import type { TraefikSetup } from "./setup.ts";

/**
 * Returns the known ciphers that the TLS options allow. Allowing a cipher allows both its RSA and ECDSA variants,
 * because the balancer's own certificates use ECDSA keys.
 */
export function allowedCiphers(options: Settings): readonly string[] {
	const names = splitList(options.get("ciphersuites")?.toUpperCase());
	if (names.length === 0) return knownCiphers;

	const stripKeyType = (cipher: string) => cipher.replace(/^ECDHE-\w+-/, "");
	// Traefik accepts the ChaCha20 suites with or without the `_SHA256` suffix.
	const listed = names.flatMap((name) => tlsSuites[name.replace(/POLY1305$/, "$&_SHA256")] ?? []).map(stripKeyType);
	return knownCiphers.filter((cipher) => listed.includes(stripKeyType(cipher)));
}

/**
 * Returns the ciphers that all TLS options allow. Options that allow no cipher are ignored, because they disable their
 * routes.
 */
export function commonCiphers({ tlsOptions }: TraefikSetup): readonly string[] {
	const lists = [...tlsOptions.values()].map(allowedCiphers).filter((list) => list.length > 0);
	return knownCiphers.filter((cipher) => lists.every((list) => list.includes(cipher)));
}

/**
 * Returns the value of `DISCO_TLS_CIPHERS`, or an empty string if the variable is not needed. Traefik's default cipher
 * list is shorter than OpenSSL's, so the variable is set whenever a static configuration or TLS options are imported,
 * even if they list no ciphers.
 */
export function ciphersVariable(setup: TraefikSetup): string {
	const common = commonCiphers(setup);
	if (common.length > 0 && common.length < knownCiphers.length) return common.join();
	return setup.settings !== undefined || setup.tlsOptions.size > 0 ? allCiphers : "";
}
