import type { RecordLedger } from "../../../lib/routes/dns-records.ts";
import { type HostChange, type HostRecords, markName, markPrefix } from "../dns/host-records.ts";
import type { DnsRecord } from "../dns/message.ts";
import { isIpv4 } from "./address-choice.ts";
import type { Need } from "./names.ts";

export interface HostPlan extends HostChange {
	/** The conflicting records that this cluster did not create. */
	readonly foreign: readonly DnsRecord[];
	/** Whether the host has our TXT marker after the change. */
	readonly isOurs: boolean;
}

/**
 * Compares a host's records with the ones that it needs. A record is ours only if the host has our TXT marker and we
 * have used the record's address.
 */
export function planHost(
	host: HostRecords,
	{ need, adopts }: { readonly need: Need; readonly adopts: boolean },
	{ Owner, Addresses, Known }: Pick<RecordLedger, "Owner" | "Addresses" | "Known">,
): HostPlan {
	const { name } = host;
	const mark: DnsRecord = { name: markName(name), type: "TXT", value: markPrefix + Owner };
	const present = host.records.filter(({ type, value }) => type !== "TXT" || value.startsWith(markPrefix));
	const isOurs = present.some(({ value }) => value === mark.value);
	const own = present.filter(({ value }) => isOurs && (value === mark.value || Known.includes(value)));
	const foreign = present.filter((record) => !own.includes(record));

	const unchanged = { host, remove: [], add: [], foreign: [], isOurs };
	if (host.obstacle !== undefined || (need === "covered" && !host.exists)) return unchanged;
	// A proxied host is kept, because a new record would expose the machines' addresses when the route returns.
	if (need === "gone" && !own.some(({ isProxied }) => isProxied)) return { ...unchanged, remove: own, isOurs: false };

	const wanted = [mark, ...Addresses.map((value): DnsRecord => ({ name, type: isIpv4(value) ? "A" : "AAAA", value }))];
	const remove = without(own, wanted);
	const add = without(wanted, own);
	if (foreign.length === 0 || adopts) return { ...unchanged, remove: [...foreign, ...remove], add, isOurs: true };

	// If foreign records were added next to ours, keep updating ours. If they have replaced ours, do not add ours back.
	return { ...unchanged, foreign, ...(own.some(({ type }) => type !== "TXT") && { remove, add }) };
}

function without<Each extends DnsRecord>(records: readonly Each[], others: readonly DnsRecord[]): readonly Each[] {
	return records.filter(({ value }) => !others.some((other) => other.value === value));
}
