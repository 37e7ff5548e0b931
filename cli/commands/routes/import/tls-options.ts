import { displayName, type Options, type Settings } from "../../../../registrator/importers/index.ts";
import { allowedCiphers, commonCiphers } from "./ciphers.ts";
import type { TraefikSetup } from "./setup.ts";

/** Matches the keys of `clientAuth`, even if they are misspelled or misplaced. */
const clientAuthKeyPattern = /client|auth|cafile|cert/;

/**
 * Translates TLS options into an option set. The set has no options of its own: it is empty if the balancer is at least
 * as strict as Traefik. Otherwise it has a `problem`, which disables the routes that use it, because the balancer would
 * accept clients that Traefik rejected.
 */
export function translateTlsOptions(name: string, settings: Settings, setup: TraefikSetup, leftOut: string[]): Options {
	for (const [key, value] of settings) {
		// These settings need no translation.
		if (key === "snistrict" || /^(?:NoClientCert|VersionTLS12)$/i.test(value)) continue;
		if (clientAuthKeyPattern.test(key))
			return { problem: `${displayName(key)} is not translated: the balancer does not ask for client certificates` };
		if (key === "minversion" && !/^VersionTLS1[01]$/i.test(value))
			return { problem: "minVersion is not translated: the balancer also accepts TLS 1.2" };

		if (key === "ciphersuites") {
			if (value === "") continue;
			if (allowedCiphers(settings).length === 0)
				return {
					problem: "cipherSuites is not translated: it lists no ECDHE cipher that the balancer supports for TLS 1.2",
				};
			if (commonCiphers(setup).length === 0)
				return {
					problem:
						"cipherSuites is not translated: the balancer uses a single cipher list, but the TLS options have no cipher in common",
				};
			continue;
		}

		leftOut.push(`TLS options ${displayName(name)}: ${displayName(key)} is not translated`);
	}
	return {};
}
