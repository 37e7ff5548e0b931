import { Resolver } from "node:dns/promises";
import { errorCode } from "../../lib/errors.ts";

/** `found`: the name resolves. `unknown`: it has no address. `silent`: the DNS server does not respond. */
export type DnsLookupResult = "found" | "unknown" | "silent";

/** Queries the DNS server at `host:port` for the IPv4 address of a name. */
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
