import { Resolver } from "node:dns/promises";
import type { DnsLookupResult } from "../../../lib/api/verdict/facts.ts";
import { errorCode } from "../../../lib/errors.ts";

/**
 * Queries the DNS server at `host:port` for the IPv4 address of a name. Returns `found` if the name resolves, `unknown`
 * if the server responds without an address, and `silent` if it does not respond.
 */
export async function queryDns(server: string, name: string): Promise<DnsLookupResult> {
	const resolver = new Resolver({ timeout: 1_000, tries: 2 });
	resolver.setServers([server]);

	try {
		await resolver.resolve4(name);
		return "found";
	} catch (error) {
		const code = errorCode(error);
		const didRespond = code === "ENOTFOUND" || code === "ENODATA" || code === "EREFUSED" || code === "ESERVFAIL";
		return didRespond ? "unknown" : "silent";
	}
}
