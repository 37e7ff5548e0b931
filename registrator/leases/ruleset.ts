import type { LeaseRoute } from "./kernel.ts";
import { leaseRange } from "./range.ts";

export const table = "ip disco";

/**
 * `addresses` translates a lease. `pairs` has each interface with its lease and with its address. A packet passes only
 * if its lease is routed to that interface, and if its connection was translated to the address that is behind it now.
 *
 * The sets have names of interfaces instead of their indexes, because a saved ruleset must still load after a reboot.
 * They are declared with `typeof`, because a set that our nft declares with `type` crashes the machine's own nft before
 * version 1.1.2, even when that changes another table.
 */
const declarations = `table ${table} {
	map addresses { typeof oifname . ip daddr : ip daddr; }
	set pairs { typeof oifname . ip daddr; }
	chain refuse { }
	chain check { type filter hook output priority -150; }
	chain translate { type nat hook output priority -110; }
}`;

const rules = [
	"refuse meta l4proto tcp reject with tcp reset",
	"refuse reject",
	`check ip daddr != ${leaseRange} accept`,
	"check ct direction reply accept",
	"check oifname . ip daddr != @pairs goto refuse",
	"check ct status confirmed oifname . ct reply ip saddr != @pairs goto refuse",
	"translate dnat to oifname . ip daddr map @addresses",
];

/** Returns the script that creates or replaces the table. It deletes no chain, which would stop the translation. */
export function buildTableScript(routes: readonly LeaseRoute[]): string {
	return [
		declarations,
		`flush table ${table}`,
		`flush map ${table} addresses`,
		`flush set ${table} pairs`,
		...rules.map((rule) => `add rule ${table} ${rule}`),
		buildEntriesScript(routes),
	].join("\n");
}

export function buildEntriesScript(routes: readonly LeaseRoute[]): string {
	if (routes.length === 0) return "";

	const addresses = routes.map(({ device, lease, address }) => `"${device.name}" . ${lease} : ${address}`);
	const pairs = routes.flatMap(({ device, lease, address }) =>
		[lease, address].map((each) => `"${device.name}" . ${each}`),
	);
	return `add element ${table} addresses { ${addresses.join(", ")} }\nadd element ${table} pairs { ${pairs.join(", ")} }\n`;
}
