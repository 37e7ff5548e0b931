import { deepStrictEqual, ok } from "node:assert/strict";
import { type HostProvider, splitIntoBatches } from "../../balancer/dns/host-records.ts";
import type { DnsProvider } from "../../balancer/dns/provider.ts";
import type { RecordNeed } from "../../balancer/records/names.ts";
import { planHost } from "../../balancer/records/plan.ts";

const samples = [
	["_acme-challenge.a.example.org", "TXT", "-first_Value", 'with "quotes" & <more>'],
	["a.example.org", "A", "192.0.2.1", "192.0.2.2"],
	["*.b.example.org", "AAAA", "2001:db8::1", "2001:db8::2"],
] as const;

/** Checks the four operations of a provider that has the zones example.org and lab.example.org. */
export async function checkProvider(provider: DnsProvider): Promise<void> {
	const names = ["example.org", "x.y.example.org", "x.lab.example.org", "notexample.org"];
	const zones = await Promise.all(names.map((name) => provider.findZone(name)));
	deepStrictEqual(
		zones.map((each) => each?.name),
		["example.org", "example.org", "lab.example.org", undefined],
	);

	const [zone] = zones;
	ok(zone !== undefined && zone.servers.length > 0);

	for (const [name, type, first, second] of samples) {
		const values = async (): Promise<readonly string[]> => (await provider.list(zone, name, type)).toSorted();
		deepStrictEqual(await values(), []);
		await Promise.all([first, second, first].map((value) => provider.add(zone, { name, type, value })));
		deepStrictEqual(await values(), [first, second]);
		for (const value of [first, first]) await provider.remove(zone, { name, type, value });
		deepStrictEqual(await values(), [second]);
		await provider.remove(zone, { name, type, value: second });
		deepStrictEqual(await values(), []);
	}
}

export const threeMachines = [1, 2, 3].flatMap((number) => [`192.0.2.${number}`, `2001:db8::${number}`]);

/** Adopts hosts of example.org, and gives them these addresses. */
export async function setHosts(
	provider: DnsProvider & HostProvider,
	names: readonly string[],
	Addresses: readonly string[],
	need: RecordNeed = "own-records",
) {
	const zone = await provider.findZone("example.org");
	ok(zone !== undefined);
	const ledger = { Owner: "test", Addresses, Known: threeMachines };
	const plans = (await provider.readHosts(zone, names)).map((host) => planHost(host, { need, adopts: true }, ledger));
	for (const batch of splitIntoBatches(plans)) await provider.changeHosts(zone, batch);
	return () => provider.readHosts(zone, names);
}

/**
 * Checks that a provider creates, replaces and deletes the addresses of hosts, and distinguishes them from a wildcard's
 * addresses.
 */
export async function checkHosts(provider: DnsProvider & HostProvider): Promise<void> {
	const zone = await provider.findZone("example.org");
	ok(zone !== undefined);
	await provider.add(zone, { name: "moved.example.org", type: "CNAME", value: "example.net" });

	const names = ["example.org", "*.many.example.org", "moved.example.org"];
	for (const addresses of [threeMachines, threeMachines.slice(2, 3), []]) {
		const read = await setHosts(provider, names, addresses, addresses.length > 0 ? "own-records" : "no-route");
		const wanted = addresses.length > 0 ? [...addresses, "heritage=disco,owner=test"].sort() : [];
		deepStrictEqual(
			(await read()).map(({ records }) => records.map(({ value }) => value).sort()),
			[wanted, wanted, wanted],
		);
		const name = "below.many.example.org";
		deepStrictEqual(await provider.readHosts(zone, [name]), [
			{ name, records: [], exists: false, obstacle: undefined },
		]);
	}
}
