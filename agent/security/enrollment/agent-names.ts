import { DiscoError } from "../../../lib/errors.ts";

/**
 * Rejects the names that identify server certificates (`server.DATACENTER.DOMAIN`), and wildcards that may match them.
 * Otherwise, a client agent could impersonate a server. Fails with `NAME_REFUSED`.
 */
export function rejectServerNames(dnsNames: readonly string[], domain: string): void {
	const suffix = `.${domain.toLowerCase()}`;
	for (const given of dnsNames) {
		const name = given.toLowerCase().replace(/\.$/, "");
		if (name.endsWith(suffix) && (/(?:^|\.)server\./.test(name) || name.includes("*")))
			throw new DiscoError(
				"NAME_REFUSED",
				`the name "${given}" is reserved for servers; remove it from this agent's auto_encrypt.dns_san`,
			);
	}
}
