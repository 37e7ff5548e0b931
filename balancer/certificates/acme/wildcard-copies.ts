/**
 * A wildcard DNS record matches only names that do not exist (RFC 4592). A TXT record at
 * `_acme-challenge.shop.example.com` makes `shop.example.com` exist, which hides `*.example.com` from that host and
 * everything under it. To keep those names resolvable during a DNS-01 challenge, the wildcard's address records are
 * temporarily copied to `shop.example.com` and `*.shop.example.com`.
 */
import { type HostChange, type HostProvider, isAddress, markPrefix, withParents } from "../../dns/host-records.ts";
import type { DnsRecord } from "../../dns/message.ts";
import { queryNameServers } from "../../dns/name-servers.ts";
import { DnsError, type Zone } from "../../dns/provider.ts";

/** Returns the parent domains of a name that are below `zone`, longest first. */
export function namesBetween(name: string, zone: string): readonly string[] {
	return withParents(name)
		.slice(1)
		.filter((parent) => parent.length > zone.length);
}

/**
 * Returns the changes that copy the wildcard record, so that a TXT record at this name does not hide it. Error:
 * `DnsError`, which is also thrown if the wildcard cannot be copied.
 */
export async function planCopies(name: string, zone: Zone, provider: HostProvider): Promise<readonly HostChange[]> {
	const parents = namesBetween(name, zone.name);
	if (parents.length === 0) return [];

	// For most providers, `readHosts` lists the whole zone, so try a cheap DNS query first. NXDOMAIN means that no
	// wildcard covers the name, so there is nothing to copy.
	const [first] = (await queryNameServers(zone, name, "A")).replies;
	if (first?.reply.code === "NXDOMAIN" && first.reply.answers.length === 0) return [];

	const wildcards = [...parents, zone.name].map((parent) => `*.${parent}`);
	const hosts = await provider.readHosts(zone, [...parents, ...wildcards]);

	// The only wildcard that applies is the one directly below the closest existing parent (the "closest encloser"). The
	// TXT record would hide it from all names in between.
	const encloser = parents.find((parent) => hosts.some((host) => host.name === parent && host.exists)) ?? zone.name;
	const hidden = namesBetween(name, encloser).flatMap((parent) => [parent, `*.${parent}`]);

	const wildcard = hosts.find((host) => host.name === `*.${encloser}`);
	if (hidden.length === 0 || wildcard === undefined) return [];
	if (wildcard.obstacle !== undefined) throw new DnsError(`${wildcard.name}: ${wildcard.obstacle}`);

	const addresses = wildcard.records.filter(isAddress);
	if (addresses.length === 0) return [];
	return hosts
		.filter((host) => hidden.includes(host.name))
		.map((host) => ({ host, remove: [], add: addresses.map(({ type, value }) => ({ name: host.name, type, value })) }));
}

/**
 * Removes the wildcard copies that still exist. It skips hosts whose records the balancer has started to manage in the
 * meantime (`DISCO_DNS_RECORDS`), because they now need these addresses. Error: `DnsError`.
 */
export async function removeCopies(copies: readonly DnsRecord[], zone: Zone, provider: HostProvider): Promise<void> {
	const hosts = await provider.readHosts(zone, [...new Set(copies.map(({ name }) => name))]);
	const isCopy = ({ name, value }: DnsRecord) => copies.some((copy) => copy.name === name && copy.value === value);
	const isOwnershipMark = ({ value }: DnsRecord) => value.startsWith(markPrefix);

	const changes = hosts
		.filter(({ records }) => records.some(isCopy) && !records.some(isOwnershipMark))
		.map((host) => ({ host, remove: host.records.filter(isCopy), add: [] }));
	if (changes.length > 0) await provider.changeHosts(zone, changes);
}
