import type { RecordLedger } from "../../protocol/routes/dns-records.ts";

/** How long an address stays in DNS after its balancer has stopped serving. */
const removalDelayMs = 15_000;
/** How long a previously removed address must serve before it returns to DNS. */
const returnDelayMs = 30_000;
/** Limits the addresses per IP family, so that a DNS answer fits in one datagram. */
const addressesMax = 16;

/** The addresses that balancers offer for the DNS records. Several balancers may share an address. */
export interface OfferedAddresses {
	/** The addresses of the balancers that are serving requests. */
	readonly serving: readonly string[];
	/** The addresses of the balancers that are about to stop, which leave DNS without the usual delay. */
	readonly leaving: readonly string[];
}

/**
 * Decides which addresses belong in DNS. Removals and returns are delayed, so that a restart or a flapping balancer
 * does not keep changing the records.
 *
 * Only the balancer that holds the lock writes records, but every balancer runs this class. A new lock holder therefore
 * already knows how long each address has been up or down.
 */
export class AddressChoice {
	/** For each address: whether a balancer is serving on it, and since when that has been so. */
	#states = new Map<string, { readonly serves: boolean; readonly sinceMs: number }>();

	// Returns the addresses that the records should have now. `Addresses` is the previous choice, and `Known` lists all
	// addresses that were ever chosen.
	next(
		{ serving, leaving }: OfferedAddresses,
		{ Addresses, Known }: Pick<RecordLedger, "Addresses" | "Known">,
		nowMs: number,
	): readonly string[] {
		this.#states = new Map(
			[...Addresses, ...serving].map((address) => {
				const [previous, serves] = [this.#states.get(address), serving.includes(address)];
				return [address, previous?.serves === serves ? previous : { serves, sinceMs: nowMs }];
			}),
		);

		// If no balancer is serving, there is nothing better to point the records at.
		if (serving.length === 0) return Addresses;

		// If none of the current addresses works, a returning address is added without its delay.
		const isUrgent = !Addresses.some((address) => serving.includes(address));
		const chosen = [...this.#states]
			.filter(([address, { serves, sinceMs }]) => {
				if (!serves) return nowMs - sinceMs < removalDelayMs && !leaving.includes(address);

				const isReturning = Known.includes(address) && !Addresses.includes(address);
				return isUrgent || !isReturning || nowMs - sinceMs >= returnDelayMs;
			})
			.map(([address]) => address);

		// IPv6 visitors can fall back to IPv4, but not the other way around. So if no IPv4 address was chosen, the previous
		// ones are kept.
		const ipv4 = (chosen.some(isIpv4) ? chosen : Addresses).filter(isIpv4);
		const ipv6 = chosen.filter((each) => !isIpv4(each));
		return [ipv4, ipv6].flatMap((family) => family.slice(0, addressesMax).sort());
	}
}

export function isIpv4(address: string): boolean {
	return !address.includes(":");
}
