import { BoundedMap } from "../../../../../lib/collections/bounded-map.ts";
import { sha256 } from "../../../../../lib/node/index.ts";
import type { AclExpandedToken } from "../../../../endpoints/index.ts";
import type { AclContext, PrimaryDatacenter } from "../context.ts";

/** How long to remember that the primary datacenter does not know a secret. */
const unknownTtlMs = 2_000;
/** Maximum number of unknown secrets in the cache. The oldest is evicted first. */
const unknownMax = 4_096;

/**
 * Returns a function that looks up a token by its secret in the primary datacenter, and resolves with undefined if
 * there is no such token. Concurrent calls with the same secret share one request.
 */
export function createGlobalTokenLookup(
	primary: PrimaryDatacenter,
	{ clock }: Pick<AclContext, "clock">,
): (secret: string) => Promise<AclExpandedToken | undefined> {
	/** When each secret was found to be unknown, by its hash, oldest first. */
	const unknownSecrets = new BoundedMap<string, number>({ entriesMax: unknownMax });
	const inFlight = new Map<string, Promise<AclExpandedToken | undefined>>();

	async function lookUp(secret: string, key: string): Promise<AclExpandedToken | undefined> {
		const read = { datacenter: primary.name, consistency: "stale", minIndex: 0, maxWaitMs: 0 } as const;
		const { value } = await primary.endpoints().expandedToken(undefined, { ...read, token: secret });
		if (value !== undefined) return value;
		unknownSecrets.set(key, clock.monotonicMs());
		return undefined;
	}

	return async (secret) => {
		const key = sha256(secret);
		const sinceMs = unknownSecrets.peek(key);
		if (sinceMs !== undefined && clock.monotonicMs() - sinceMs < unknownTtlMs) return undefined;
		unknownSecrets.delete(key);

		const result = inFlight.get(key) ?? lookUp(secret, key).finally(() => inFlight.delete(key));
		inFlight.set(key, result);
		return result;
	};
}
