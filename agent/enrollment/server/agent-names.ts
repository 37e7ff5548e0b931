import { DiscoError } from "../../../lib/errors.ts";

/**
 * Checks the DNS names that a client agent requests for its certificate. Rejects those that identify servers
 * (`server.DATACENTER.DOMAIN`), and wildcards that may match them, because the agent could use them to impersonate a
 * server. Fails with `NAME_REFUSED`.
 */
export function rejectServerNames(dnsNames: readonly string[], domain: string): void {
	const suffix = `.${domain.toLowerCase()}`;
	for (const requested of dnsNames) {
		const name = requested.toLowerCase().replace(/\.$/, "");
		const couldMatchServer = /(?:^|\.)server\./.test(name) || name.includes("*");
		if (name.endsWith(suffix) && couldMatchServer)
			throw new DiscoError(
				"NAME_REFUSED",
				`the name "${requested}" is reserved for servers; remove it from this agent's auto_encrypt.dns_san`,
			);
	}
}
