import type { RecordLedger } from "../../protocol/routes/dns-records.ts";
import { type HostChange, type HostRecords, markName, markPrefix } from "../dns/host-records.ts";
import type { DnsRecord } from "../dns/message.ts";
import { isIpv4 } from "./address-choice.ts";
import type { RecordNeed } from "./names.ts";

/** The records to add and remove for one host. */
export interface HostPlan extends HostChange {
	/** The records that are in the way of ours, but are left alone because this cluster did not create them. */
	readonly foreign: readonly DnsRecord[];
	/** Whether the host has this cluster's TXT marker once the change has been made. */
	readonly isOurs: boolean;
}

/**
 * Compares the records that a host has at the DNS provider with the ones that it needs, and returns the difference.
 *
 * The cluster marks each host that it manages with a TXT record that contains its ID (`Owner`). An address record is
 * ours only if the host has that marker and the cluster has used the address at some time (`Known`). All other records
 * are foreign, and are replaced only if the user has run `disco routes adopt` for the host (`adopts`). `Addresses`
 * lists the addresses that the host should resolve to.
 */
export function planHost(
	host: HostRecords,
	{ need, adopts }: { readonly need: RecordNeed; readonly adopts: boolean },
	{ Owner, Addresses, Known }: Pick<RecordLedger, "Owner" | "Addresses" | "Known">,
): HostPlan {
	const { name } = host;
	const marker: DnsRecord = { name: markName(name), type: "TXT", value: markPrefix + Owner };

	// Sort the existing records into ours and foreign ones. TXT records only matter if they are the marker of a cluster.
	const existing = host.records.filter(({ type, value }) => type !== "TXT" || value.startsWith(markPrefix));
	const hasOurMarker = existing.some(({ value }) => value === marker.value);
	const ours = existing.filter(({ value }) => hasOurMarker && (value === marker.value || Known.includes(value)));
	const foreign = existing.filter((record) => !ours.includes(record));
	const unchanged = { host, remove: [], add: [], foreign: [], isOurs: hasOurMarker };

	// `obstacle` is the reason why the host's records cannot be edited, for example because it belongs to another zone.
	const isEditable = host.obstacle === undefined;
	if (!isEditable) return unchanged;

	// A wildcard only matches a name that has no records of any type. If the host has some, it needs its own addresses
	// after all.
	const resolvesThroughWildcard = need === "covered-by-wildcard" && !host.exists;
	if (resolvesThroughWildcard) return unchanged;

	// Delete our records once the route is gone, unless the user has turned on Cloudflare's proxy for them to hide the
	// machines' addresses. That setting would be deleted with the records, so if the route came back, its new records
	// would reveal the addresses. Proxied records are therefore kept up to date instead.
	const isProxied = ours.some((record) => record.isProxied);
	if (need === "no-route" && !isProxied) return { ...unchanged, remove: ours, isOurs: false };

	const addressRecords = Addresses.map((value): DnsRecord => ({ name, type: isIpv4(value) ? "A" : "AAAA", value }));
	const desired = [marker, ...addressRecords];
	const remove = without(ours, desired);
	const add = without(desired, ours);

	const mayManageHost = foreign.length === 0 || adopts;
	if (mayManageHost) return { ...unchanged, remove: [...foreign, ...remove], add, isOurs: true };

	// The foreign records stay. If they were added next to our address records, keep updating ours. If the host has only
	// foreign addresses, someone has pointed it elsewhere, so do not add ours.
	const hasOurAddresses = ours.some(({ type }) => type !== "TXT");
	return hasOurAddresses ? { ...unchanged, foreign, remove, add } : { ...unchanged, foreign };
}

/** Returns the records whose value does not occur in `others`. */
function without<Each extends DnsRecord>(records: readonly Each[], others: readonly DnsRecord[]): readonly Each[] {
	return records.filter(({ value }) => !others.some((other) => other.value === value));
}
