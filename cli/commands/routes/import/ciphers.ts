/** Translates `cipherSuites`. The balancer has one list for all hosts, while Traefik has one in each of its TLS options. */
import { allCiphers, knownCiphers, tlsSuites } from "../../../../lib/tls/index.ts";
import { listOf, type Settings } from "../../../../registrator/mapping/labels/translation.ts";
import type { SetUp } from "./set-up.ts";

/** Returns the known ciphers that TLS options allow. Each counts for both kinds of keys, because the balancer's own certificates have ECDSA keys. */
export function ciphersOf(options: Settings): readonly string[] {
	const names = listOf(options.get("ciphersuites")?.toUpperCase());
	if (names.length === 0) return knownCiphers;
	const withoutKey = (cipher: string) => cipher.replace(/^ECDHE-\w+-/, "");
	const listed = names.flatMap((name) => tlsSuites[name.replace(/POLY1305$/, "$&_SHA256")] ?? []).map(withoutKey);
	return knownCiphers.filter((cipher) => listed.includes(withoutKey(cipher)));
}

/** Returns the ciphers that all TLS options allow. Options without any do not count, because they close their routes. */
export function commonCiphers({ tlsOptions }: SetUp): readonly string[] {
	const lists = [...tlsOptions.values()].map(ciphersOf).filter((list) => list.length > 0);
	return knownCiphers.filter((cipher) => lists.every((list) => list.includes(cipher)));
}

/** Returns the value of `DISCO_TLS_CIPHERS`. Traefik's default list is shorter than OpenSSL's, so a static configuration needs one, too. */
export function ciphersVariable(setUp: SetUp): string {
	const common = commonCiphers(setUp);
	if (common.length > 0 && common.length < knownCiphers.length) return common.join();
	return setUp.settings !== undefined || setUp.tlsOptions.size > 0 ? allCiphers : "";
}
