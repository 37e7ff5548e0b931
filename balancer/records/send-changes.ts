import { type Clock, pause } from "../../lib/env/index.ts";
import { type HostChange, splitIntoBatches } from "../dns/host-records.ts";
import { DnsError } from "../dns/provider.ts";

/** The pause between batches. Route 53 allows five requests per second, and Cloudflare four on average. */
const pauseMs = 300;
/** Limits how often rejected batches are split to find the offending hosts. */
const splitsMax = 16;

/**
 * Sends changes in batches, and returns the reason for each host that the provider rejected. A rejected batch is split
 * in half, so that one host cannot block the others.
 */
export async function sendChanges(
	changes: readonly HostChange[],
	send: (batch: readonly HostChange[]) => Promise<void>,
	{ clock, signal }: { readonly clock: Clock; readonly signal: AbortSignal },
): Promise<ReadonlyMap<string, string>> {
	const rejected = new Map<string, string>();
	const batches = splitIntoBatches(changes.filter(({ add, remove }) => add.length + remove.length > 0));
	let splits = 0;

	// The halves of a rejected batch are appended to `batches`, so this loop sends them too.
	for (const [at, batch] of batches.entries()) {
		if (at > 0) await pause(pauseMs, clock, signal);
		try {
			await send(batch);
		} catch (error) {
			// Only a rejection of the batch itself can be narrowed down. An error with `retryAtMs` would affect any batch.
			if (!(error instanceof DnsError) || error.retryAtMs !== undefined) throw error;

			const half = batch.length >> 1;
			if (half > 0 && splits++ < splitsMax) batches.push(batch.slice(0, half), batch.slice(half));
			else for (const { host } of batch) rejected.set(host.name, error.message);
		}
	}

	return rejected;
}
