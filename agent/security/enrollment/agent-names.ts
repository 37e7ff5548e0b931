import { DiscoError } from "../../../lib/errors.ts";

/**
 * Refuses names by which agents recognise the certificates of servers (`server.DATACENTER.DOMAIN`), and patterns that may include them. Otherwise,
 * a client agent could pose as a server. Fails with `NAME_REFUSED`.
 */
export function refuseServerNames(dnsNames: readonly string[], domain: string): void {
	const end = `.${domain.toLowerCase()}`;
	for (const given of dnsNames) {
		const name = given.toLowerCase().replace(/\.$/, "");
		if (name.endsWith(end) && (/(?:^|\.)server\./.test(name) || name.includes("*")))
			throw new DiscoError(
				"NAME_REFUSED",
				`the name "${given}" is reserved for servers; remove it from auto_encrypt.dns_san of this agent`,
			);
	}
}
