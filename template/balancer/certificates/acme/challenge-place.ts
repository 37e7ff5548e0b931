/**
 * The name under which a challenge's TXT records are published, with methods to publish them. The methods fail with a
 * `DnsError`.
 */
export interface ChallengePlace {
	readonly name: string;
	/** Undefined if the user's command sets the records. */
	readonly zone: string | undefined;
	add(value: string): Promise<void>;
	remove(value: string): Promise<void>;
	/** Waits until the CA can see the values. A trial run only has to show that no name server is missing them. */
	wait(values: readonly string[], options: { readonly isTrial: boolean; readonly signal: AbortSignal }): Promise<void>;
}
