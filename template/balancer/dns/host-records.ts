/** The operations with which a provider reads and changes the addresses of many hosts. */
import type { DnsRecord } from "./message.ts";
import type { Zone } from "./provider.ts";

export interface HostProvider {
	/** Returns an entry for each name. The records of a wildcard do not count for the hosts below it. */
	readHosts(zone: Zone, names: readonly string[]): Promise<readonly HostRecords[]>;
	/** Makes all changes of one of the `batchesOf`, or none. */
	changeHosts(zone: Zone, changes: readonly HostChange[]): Promise<void>;
}

/** A record with the details that its provider needs to change it. */
export interface StoredRecord extends DnsRecord {
	readonly id?: string;
	readonly isProxied?: boolean;
	/** The user's comment and tags at Cloudflare. */
	readonly notes?: { readonly comment?: string; readonly tags?: readonly unknown[] };
	/** Route 53 deletes only whole sets, and must get them as it has listed them. */
	readonly set?: { readonly ttl: string; readonly texts: readonly string[] };
}

export interface HostRecords {
	readonly name: string;
	/** Its A, AAAA and CNAME records, and the TXT records at `markName`. */
	readonly records: readonly StoredRecord[];
	/** Whether the name has records of any type, so that no wildcard answers for it. */
	readonly exists: boolean;
	/** Whether Cloudflare proxies the nearest wildcard above it. */
	readonly isBelowProxy?: boolean;
	/** The reason why its addresses cannot be changed. */
	readonly obstacle: string | undefined;
}

export interface HostChange {
	readonly host: HostRecords;
	readonly remove: readonly StoredRecord[];
	readonly add: readonly DnsRecord[];
}

/** Begins the text that marks a host's records as those of a cluster. */
export const markPrefix = "heritage=disco,owner=";
export const delegated = "it belongs to another zone, which DISCO_DNS_RECORDS does not list";

export function markName(host: string): string {
	return host.startsWith("*.") ? `_disco-wildcard.${host.slice(2)}` : `_disco.${host}`;
}

export function isHostType(type: string): type is "A" | "AAAA" | "CNAME" | "TXT" {
	return ["A", "AAAA", "CNAME", "TXT"].includes(type);
}

/** Returns whether one of a host's records says where it is, unlike its mark. */
export function isAddress({ type }: DnsRecord): boolean {
	return type !== "TXT";
}

/** Returns a name and all domains above it. */
export function withParents(name: string): readonly string[] {
	return name.split(".").map((_, at, labels) => labels.slice(at).join("."));
}

/** An entry of a whole zone. It has records only if `isHostType`. */
export interface ZoneEntry {
	readonly name: string;
	readonly type: string;
	readonly records: readonly StoredRecord[];
	readonly obstacle?: string | undefined;
}

/** Implements `readHosts` for providers that list whole zones. */
export function hostsIn(zone: Zone, entries: readonly ZoneEntry[], names: readonly string[]): readonly HostRecords[] {
	const byName = new Map<string, ZoneEntry[]>();
	for (const entry of entries) byName.set(entry.name, [...(byName.get(entry.name) ?? []), entry]);
	const at = (name: string) => byName.get(name) ?? [];
	const existing = new Set([...byName.keys()].flatMap(withParents));
	const isZone = (name: string) => name !== zone.name && at(name).some(({ type }) => type === "NS");
	const isBelowProxy = (name: string) => {
		const wildcards = withParents(name)
			.slice(1)
			.map((parent) =>
				at(`*.${parent}`)
					.flatMap(({ records }) => records)
					.filter(isAddress),
			);
		return wildcards.find(({ length }) => length > 0)?.some(({ isProxied }) => isProxied) === true;
	};

	return names.map((name) => {
		const own = [
			...at(name).filter(({ type }) => type !== "TXT"),
			...at(markName(name)).filter(({ type }) => type === "TXT"),
		];
		const obstacle = withParents(name).some(isZone) ? delegated : own.find((each) => each.obstacle)?.obstacle;
		return {
			name,
			records: own.flatMap(({ records }) => records),
			exists: existing.has(name),
			obstacle,
			...(isBelowProxy(name) && { isBelowProxy: true }),
		};
	});
}

/** Cloudflare's free plan takes this many records in a batch, and they fit into one DNS message. */
const changedMax = 200;
/** Route 53 takes 1,000 values with 32,000 characters, and needs the unchanged values twice. */
const valuesMax = 600;

/** Splits changes into batches that every provider accepts. */
export function batchesOf(changes: readonly HostChange[]): (readonly HostChange[])[] {
	const batches: HostChange[][] = [];
	let [changed, values] = [0, 0];
	for (const change of changes) {
		const count = change.remove.length + change.add.length;
		const size = 2 * change.host.records.length + change.add.length;
		if (batches.length === 0 || changed + count > changedMax || values + size > valuesMax) {
			batches.push([]);
			[changed, values] = [0, 0];
		}
		batches.at(-1)?.push(change);
		changed += count;
		values += size;
	}
	return batches;
}
