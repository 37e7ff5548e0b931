import type { RecordLedger } from "../../../lib/routes/dns-records.ts";

/** How long an address stays in DNS after its balancer has stopped serving. */
const leaveMs = 15_000;
/** How long a previously removed address must serve before it returns to DNS. */
const returnMs = 30_000;
/** Limits the addresses per IP family, so that a DNS answer fits in one datagram. */
const addressesMax = 16;

/** The addresses that balancers report. Several balancers may share one. */
export interface Offers {
	readonly serving: readonly string[];
	readonly leaving: readonly string[];
}

/**
 * Decides which addresses belong in DNS. Every balancer tracks these times, so that a new lock holder does not have to
 * wait again.
 */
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
			.filter(([address, { serves, sinceMs }]) => {
				if (!serves) return nowMs - sinceMs < leaveMs && !leaving.includes(address);

				const isReturning = Known.includes(address) && !Addresses.includes(address);
				return isUrgent || !isReturning || nowMs - sinceMs >= returnMs;
			})
			.map(([address]) => address);

		// IPv6 visitors can fall back to IPv4, but not the other way around, so the last A record stays.
		const ipv4 = (chosen.some(isIpv4) ? chosen : Addresses).filter(isIpv4);
		return [ipv4, chosen.filter((each) => !isIpv4(each))].flatMap((family) => family.slice(0, addressesMax).sort());
	}
}

export function isIpv4(address: string): boolean {
	return !address.includes(":");
}
