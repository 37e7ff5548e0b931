import type { Clock } from "../../lib/env/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import type { AddressSources } from "./host-addresses.ts";
import type { DnsRecord, DnsReply, RecordType } from "./message.ts";
import type { ProviderVariables } from "./variables.ts";

/** Reads and changes zones at a DNS provider. Names are in lower case and have no trailing dot. */
export interface DnsProvider {
	/** Returns the innermost of the provider's public zones that contains a name, or undefined if none does. */
	findZone(name: string): Promise<Zone | undefined>;
	list(zone: Zone, name: string, type: RecordType): Promise<readonly string[]>;
	/** Adds a record and keeps the name's other values. Succeeds if the record already exists. */
	add(zone: Zone, record: DnsRecord): Promise<DnsChange>;
	/** Removes a record and keeps the name's other values. Succeeds if the record is already gone. */
	remove(zone: Zone, record: DnsRecord): Promise<void>;
}

export interface Zone {
	readonly id: string;
	readonly name: string;
	readonly servers: readonly NameServer[];
}

export interface NameServer {
	readonly name: string;
	query(name: string, type: RecordType): Promise<DnsReply>;
}

export interface DnsChange {
	/**
	 * Returns whether the change has reached all of the provider's locations. A DNS query cannot show that, because an
	 * anycast name server replies only from the nearest location.
	 */
	hasPropagated(): Promise<boolean>;
}

export interface ProviderDependencies extends AddressSources {
	readonly variables: ProviderVariables;
	readonly clock: Clock;
}

/** The TTL of the records that we create. It is the lowest that Cloudflare allows. */
export const ttlSeconds = 60;

export class DnsError extends DiscoError {
	/** Set if no request to the provider should be sent before this time. */
	readonly retryAtMs: number | undefined;

	constructor(message: string, retryAtMs?: number) {
		super("DNS_PROVIDER", message);
		this.retryAtMs = retryAtMs;
	}
}

/**
 * Returns the error for a provider that is down or slow. Its `retryAtMs` pauses requests to the provider, so that a
 * thousand hosts do not each wait for a timeout.
 */
export function outageError(message: string, clock: Clock): DnsError {
	return new DnsError(message, clock.nowMs() + 10_000);
}

export function isWithin(name: string, zone: string): boolean {
	return name === zone || name.endsWith(`.${zone}`);
}

/**
 * Returns the most specific zone that contains a name. The result is a list, because several zones can have the same
 * name.
 */
export function innermostZones<Each extends { readonly name: string }>(
	zones: readonly Each[],
	name: string,
): readonly Each[] {
	const containing = zones.filter((zone) => isWithin(name, zone.name));
	const length = Math.max(...containing.map((zone) => zone.name.length));
	return containing.filter((zone) => zone.name.length === length);
}
