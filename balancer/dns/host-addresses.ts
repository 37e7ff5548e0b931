import type { Resolver } from "node:dns/promises";
import { readFile } from "node:fs/promises";
import { isIP } from "node:net";
import { errorCode, errorMessage } from "../../lib/errors.ts";

export interface AddressSources {
	readonly hostsFile: string;
	readonly resolver: Pick<Resolver, "resolve4" | "resolve6">;
}

const addressesMax = 8;

/**
 * Returns the addresses of a host from the hosts file or DNS, or a string that explains why it has none. It avoids
 * `dns.lookup`, because a few names that time out would tie up Node's thread pool, which is also needed for writing
 * files.
 */
export async function resolveHostAddresses(
	host: string,
	{ hostsFile, resolver }: AddressSources,
): Promise<readonly string[] | string> {
	// Like the system resolver, ignore a hosts file that cannot be read.
	const lines = (await readFile(hostsFile, "utf8").catch(() => "")).toLowerCase().split("\n");
	const fromHostsFile = lines
		.filter((line) => line.includes(host))
		.map((line) => line.replace(/#.*/s, "").trim().split(/\s+/))
		.flatMap(([address = "", ...names]) => {
			// Skip IPv6 addresses with a zone ID, such as `fe80::1%eth0`.
			const isUsable = isIP(address) !== 0 && !address.includes("%");
			return isUsable && names.includes(host) ? address : [];
		});
	if (fromHostsFile.length > 0) return fromHostsFile.slice(0, addressesMax);

	const lookups = await Promise.allSettled([resolver.resolve4(host), resolver.resolve6(host)]);
	const found = lookups.flatMap((each) =>
		each.status === "fulfilled" ? each.value.toSorted().slice(0, addressesMax) : [],
	);
	if (found.length > 0) return found;

	const codes = lookups.flatMap((each) =>
		each.status === "rejected" ? (errorCode(each.reason) ?? errorMessage(each.reason)) : [],
	);
	const failure = codes.find((code) => code !== "ENOTFOUND" && code !== "ENODATA");
	return failure === undefined ? "has no address in DNS; add an A or AAAA record" : `cannot be resolved (${failure})`;
}
