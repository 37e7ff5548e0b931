import type { RecordLedger } from "../../../lib/routes/dns-records.ts";

const leaveMs = 15_000;
const returnMs = 30_000;
/** Limits each family, so that an answer fits into a datagram. */
const addressesMax = 16;

/** The addresses that balancers report. Several balancers may share one. */
export interface Offers {
	readonly serving: readonly string[];
	readonly leaving: readonly string[];
}

/** Decides which addresses belong into DNS. Every balancer keeps these times, so that a new holder of the lock need not wait again. */
export class AddressChoice {
	#states = new Map<string, { readonly serves: boolean; readonly sinceMs: number }>();

	next(
		{ serving, leaving }: Offers,
		{ Addresses, Known }: Pick<RecordLedger, "Addresses" | "Known">,
		nowMs: number,
	): readonly string[] {
		this.#states = new Map(
			[...Addresses, ...serving].map((address) => {
				const [previous, serves] = [this.#states.get(address), serving.includes(address)];
				return [address, previous?.serves === serves ? previous : { serves, sinceMs: nowMs }];
			}),
		);
		if (serving.length === 0) return Addresses;
		const isUrgent = !Addresses.some((address) => serving.includes(address));
		const chosen = [...this.#states]
			.filter(([address, { serves, sinceMs }]) =>
				serves
					? isUrgent || Addresses.includes(address) || !Known.includes(address) || nowMs - sinceMs >= returnMs
					: nowMs - sinceMs < leaveMs && !leaving.includes(address),
			)
			.map(([address]) => address);
		// Visitors with IPv6 can use IPv4 instead, but not the reverse, so the last A record stays.
		const ipv4 = (chosen.some(isIpv4) ? chosen : Addresses).filter(isIpv4);
		return [ipv4, chosen.filter((each) => !isIpv4(each))].flatMap((family) => family.slice(0, addressesMax).sort());
	}
}

export function isIpv4(address: string): boolean {
	return !address.includes(":");
}
