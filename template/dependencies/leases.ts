import { isIPv4 } from "node:net";
import { ownNetworkId } from "../../lib/node/network-namespace.ts";
import { leaseTagPrefix } from "../../protocol/catalog/leases.ts";
import type { ServiceInstanceRecord } from "./records.ts";

/** Returns an instance's lease, if that was granted in this process's network. Test fixtures may omit fields. */
export function findLease({ ServiceTaggedAddresses: tagged }: Partial<ServiceInstanceRecord>): string | undefined {
	if (!Object.keys(tagged ?? {}).some((name) => name.startsWith(leaseTagPrefix))) return undefined;

	const lease = tagged?.[`${leaseTagPrefix}${ownNetworkId()}`]?.Address;
	return lease !== undefined && isIPv4(lease) ? lease : undefined;
}
