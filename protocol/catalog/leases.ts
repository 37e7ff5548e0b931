import { containerKey } from "./container-instances.ts";

/**
 * A lease is an address that leads only to one container, and only from the network in which it was granted
 * (docs/internals/leases.md). The catalog has it as a tagged address, whose name ends with that network's ID.
 */
export const leaseTagPrefix = "disco_lease_";

/** Returns the comment for a proxy's line that has an instance's lease. */
export function describeLease(id: string, meta: Readonly<Record<string, string>> | undefined): string {
	const name = (meta?.[containerKey]?.split(":").at(-1) ?? id).replace(/[^\w.:-]/g, "_");
	return `# disco: lease of ${name.slice(0, 200)}`;
}
