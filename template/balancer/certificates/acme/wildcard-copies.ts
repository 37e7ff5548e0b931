/**
 * A wildcard matches only names that do not exist (RFC 4592). A TXT record at `_acme-challenge.shop.example.com` makes
 * `shop.example.com` exist, which hides `*.example.com` from that host and everything under it. Temporary copies of the
 * wildcard's addresses keep those names resolvable.
 */
import { type HostChange, type HostProvider, isAddress, markPrefix, withParents } from "../../dns/host-records.ts";
import type { DnsRecord } from "../../dns/message.ts";
import { askServers } from "../../dns/name-servers.ts";
import { DnsError, type Zone } from "../../dns/provider.ts";

/** Returns the names between a record and its zone, longest first. */
export function namesBetween(name: string, zone: string): readonly string[] {
	return withParents(name)
		.slice(1)
		.filter((parent) => parent.length > zone.length);
}

/**
 * Returns the wildcard copies that a record at this name needs. Error: `DnsError`, including when the wildcard cannot
 * be copied.
 */
export async function planCopies(name: string, zone: Zone, provider: HostProvider): Promise<readonly HostChange[]> {
	const parents = namesBetween(name, zone.name);
	if (parents.length === 0) return [];

	// For most providers, `readHosts` lists the whole zone. This query avoids that unless a wildcard covers the name.
	const [first] = (await askServers(zone, name, "A")).replies;
	if (first?.reply.code === "NXDOMAIN" && first.reply.answers.length === 0) return [];

	const wildcards = [...parents, zone.name].map((parent) => `*.${parent}`);
	const hosts = await provider.readHosts(zone, [...parents, ...wildcards]);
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
 * Removes the copies that still exist, except at hosts that `DISCO_DNS_RECORDS` has taken over in the meantime. Error:
 * `DnsError`.
 */
export async function removeCopies(copies: readonly DnsRecord[], zone: Zone, provider: HostProvider): Promise<void> {
	const hosts = await provider.readHosts(zone, [...new Set(copies.map(({ name }) => name))]);
	const isCopy = ({ name, value }: DnsRecord) => copies.some((copy) => copy.name === name && copy.value === value);

	const changes = hosts
		.filter(({ records }) => records.some(isCopy) && !records.some(({ value }) => value.startsWith(markPrefix)))
		.map((host) => ({ host, remove: host.records.filter(isCopy), add: [] }));
	if (changes.length > 0) await provider.changeHosts(zone, changes);
}
