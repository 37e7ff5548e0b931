/**
 * The DNS name at which the TXT records of a DNS-01 challenge are published, with methods to add and remove them. The
 * methods fail with a `DnsError`.
 */
export interface ChallengeTarget {
	readonly name: string;
	/**
	 * The DNS provider's zone that contains the name. Undefined if the records are set by the user's `-acme-dns-command`.
	 */
	readonly zone: string | undefined;
	add(value: string): Promise<void>;
	remove(value: string): Promise<void>;
	/**
	 * Waits until the CA can see the values. `isTrial` is set for the test record that precedes an order; it is then
	 * enough that no responding name server is missing the values.
	 */
	wait(values: readonly string[], options: { readonly isTrial: boolean; readonly signal: AbortSignal }): Promise<void>;
}
