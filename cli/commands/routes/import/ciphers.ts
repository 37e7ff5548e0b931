/**
 * Translates `cipherSuites`. The balancer has a single list for all hosts, whereas Traefik has one per set of TLS
 * options.
 */
import { allCiphers, knownCiphers, tlsSuites } from "../../../../lib/tls/index.ts";
import { listOf, type Settings } from "../../../../registrator/mapping/labels/translation.ts";
import type { SetUp } from "./set-up.ts";

/**
 * Returns the known ciphers that the TLS options allow. Allowing a cipher allows both its RSA and ECDSA variants,
 * because the balancer's own certificates use ECDSA keys.
 */
export function ciphersOf(options: Settings): readonly string[] {
	const names = listOf(options.get("ciphersuites")?.toUpperCase());
	if (names.length === 0) return knownCiphers;

	const withoutKey = (cipher: string) => cipher.replace(/^ECDHE-\w+-/, "");
	const listed = names.flatMap((name) => tlsSuites[name.replace(/POLY1305$/, "$&_SHA256")] ?? []).map(withoutKey);
	return knownCiphers.filter((cipher) => listed.includes(withoutKey(cipher)));
}

/**
 * Returns the ciphers that all TLS options allow. Options that allow no cipher are ignored, because they disable their
 * routes.
 */
export function commonCiphers({ tlsOptions }: SetUp): readonly string[] {
	const lists = [...tlsOptions.values()].map(ciphersOf).filter((list) => list.length > 0);
	return knownCiphers.filter((cipher) => lists.every((list) => list.includes(cipher)));
}

/**
 * Returns the value of `DISCO_TLS_CIPHERS`. Traefik's default list is shorter than OpenSSL's, so the variable is needed
 * for any static configuration, even one that lists no ciphers.
 */
export function ciphersVariable(setUp: SetUp): string {
	const common = commonCiphers(setUp);
	if (common.length > 0 && common.length < knownCiphers.length) return common.join();
	return setUp.settings !== undefined || setUp.tlsOptions.size > 0 ? allCiphers : "";
}
