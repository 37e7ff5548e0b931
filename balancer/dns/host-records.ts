/** The operations of a DNS provider that read and change the address records of many hosts at a time. */
import type { DnsRecord } from "./message.ts";
import type { Zone } from "./provider.ts";

export interface HostProvider {
	/** Returns the records of each name. Only a name's own records count, not those of a wildcard that covers it. */
	readHosts(zone: Zone, names: readonly string[]): Promise<readonly HostRecords[]>;
	/** Applies one batch from `splitIntoBatches` atomically. */
	changeHosts(zone: Zone, changes: readonly HostChange[]): Promise<void>;
}

/** A record with the details that its provider needs to change it. */
export interface StoredRecord extends DnsRecord {
	readonly id?: string;
	readonly isProxied?: boolean;
	/** The comment and tags that the user has set in Cloudflare. */
	readonly notes?: { readonly comment?: string; readonly tags?: readonly unknown[] };
	/**
	 * The complete record set that this record belongs to. Route 53 can delete only whole sets, and needs them exactly as
	 * it listed them.
	 */
	readonly set?: { readonly ttl: string; readonly texts: readonly string[] };
}

export interface HostRecords {
	readonly name: string;
	/** The host's A, AAAA and CNAME records, and the TXT records at `markName`, which show who manages the host. */
	readonly records: readonly StoredRecord[];
	/** Whether the name exists in the zone, with records of any type, in which case no wildcard matches it. */
	readonly exists: boolean;
	/** Whether Cloudflare proxies the nearest wildcard above the host. */
	readonly isBelowProxy?: boolean;
	/** The reason why the host's addresses cannot be changed. */
	readonly obstacle: string | undefined;
}

export interface HostChange {
	readonly host: HostRecords;
	readonly remove: readonly StoredRecord[];
	readonly add: readonly DnsRecord[];
}

/** A cluster marks the hosts whose records it manages with a TXT record. This is the prefix of that record's value. */
export const markPrefix = "heritage=disco,owner=";
/** The `obstacle` of a host that is delegated to another zone. */
export const delegatedObstacle = "it belongs to another zone, which DISCO_DNS_RECORDS does not list";

/** Returns the name of the TXT record that marks a host as managed by a cluster. */
export function markName(host: string): string {
	return host.startsWith("*.") ? `_disco-wildcard.${host.slice(2)}` : `_disco.${host}`;
}

/** Returns whether records of this type are used for a host's addresses or its ownership mark. */
export function isHostType(type: string): type is "A" | "AAAA" | "CNAME" | "TXT" {
	return ["A", "AAAA", "CNAME", "TXT"].includes(type);
}

/** Returns whether a host's record is an address (A, AAAA or CNAME) rather than its ownership mark. */
export function isAddress({ type }: DnsRecord): boolean {
	return type !== "TXT";
}

/** Returns a name and all its parent domains. */
export function withParents(name: string): readonly string[] {
	return name.split(".").map((_, index, labels) => labels.slice(index).join("."));
}

/** An entry in a listing of a whole zone. `records` is empty unless the type passes `isHostType`. */
export interface ZoneEntry {
	readonly name: string;
	readonly type: string;
	readonly records: readonly StoredRecord[];
	readonly obstacle?: string | undefined;
}

/** Implements `readHosts` for providers that list whole zones. */
export function hostsFromZoneEntries(
	zone: Zone,
	entries: readonly ZoneEntry[],
	names: readonly string[],
): readonly HostRecords[] {
	const byName = new Map<string, ZoneEntry[]>();
	for (const entry of entries) byName.set(entry.name, [...(byName.get(entry.name) ?? []), entry]);
	const entriesAt = (name: string) => byName.get(name) ?? [];

	// A name also exists if only names below it have records.
	const existing = new Set([...byName.keys()].flatMap(withParents));
	const isDelegated = (name: string) => name !== zone.name && entriesAt(name).some(({ type }) => type === "NS");
	const isBelowProxy = (name: string) => {
		const wildcardAddresses = (parent: string) =>
			entriesAt(`*.${parent}`)
				.flatMap(({ records }) => records)
				.filter(isAddress);

		const parents = withParents(name).slice(1);
		const nearestWildcard = parents.map(wildcardAddresses).find(({ length }) => length > 0);
		return nearestWildcard?.some(({ isProxied }) => isProxied) === true;
	};

	return names.map((name) => {
		const hostEntries = [
			...entriesAt(name).filter(({ type }) => type !== "TXT"),
			...entriesAt(markName(name)).filter(({ type }) => type === "TXT"),
		];
		const obstacle = withParents(name).some(isDelegated)
			? delegatedObstacle
			: hostEntries.find((each) => each.obstacle)?.obstacle;

		return {
			name,
			records: hostEntries.flatMap(({ records }) => records),
			exists: existing.has(name),
			obstacle,
			...(isBelowProxy(name) && { isBelowProxy: true }),
		};
	});
}

/** The most records that Cloudflare's free plan accepts in a batch. This many also fit into one DNS message. */
const changedRecordsMax = 200;
/**
 * The most record values in a batch. Route 53 accepts up to 1,000 values totalling 32,000 characters. It replaces a
 * record set by deleting and recreating it, so existing values count twice.
 */
const valuesMax = 600;

/** Splits changes into batches that every provider accepts. */
export function splitIntoBatches(changes: readonly HostChange[]): (readonly HostChange[])[] {
	const batches: HostChange[][] = [];
	let [batchRecords, batchValues] = [0, 0];

	for (const change of changes) {
		const recordCount = change.remove.length + change.add.length;
		const valueCount = 2 * change.host.records.length + change.add.length;
		if (
			batches.length === 0 ||
			batchRecords + recordCount > changedRecordsMax ||
			batchValues + valueCount > valuesMax
		) {
			batches.push([]);
			[batchRecords, batchValues] = [0, 0];
		}

		batches.at(-1)?.push(change);
		batchRecords += recordCount;
		batchValues += valueCount;
	}

	return batches;
}
