import { BoundedMap } from "../../../../../lib/collections/bounded-map.ts";
import { sha256 } from "../../../../../lib/node/index.ts";
import type { AclExpandedToken } from "../../../../endpoints/index.ts";
import type { AclFamily, PrimaryDatacenter } from "../family.ts";

/** For this long, the primary datacenter is not asked again about a secret that it does not know. */
const unknownMs = 2_000;
/** Limits the unknown secrets that are cached. The oldest one is removed first. */
const unknownMax = 4_096;

/**
 * Returns a function that reads the token with a secret in the primary datacenter; undefined if it does not exist there. Simultaneous calls
 * with the same secret share one request.
 */
export function globalTokens(
	primary: PrimaryDatacenter,
	{ clock }: Pick<AclFamily, "clock">,
): (secret: string) => Promise<AclExpandedToken | undefined> {
	/** When each secret was found to be unknown, by its hash, oldest first. */
	const unknown = new BoundedMap<string, number>({ entriesMax: unknownMax });
	const asking = new Map<string, Promise<AclExpandedToken | undefined>>();

	async function ask(secret: string, key: string): Promise<AclExpandedToken | undefined> {
		const read = { datacenter: primary.name, consistency: "stale", minIndex: 0, maxWaitMs: 0 } as const;
		const { value } = await primary.endpoints().expandedToken(undefined, { ...read, token: secret });
		if (value !== undefined) return value;
		unknown.set(key, clock.monotonicMs());
		return undefined;
	}

	return async (secret) => {
		const key = sha256(secret);
		const sinceMs = unknown.peek(key);
		if (sinceMs !== undefined && clock.monotonicMs() - sinceMs < unknownMs) return undefined;
		unknown.delete(key);
		const result = asking.get(key) ?? ask(secret, key).finally(() => asking.delete(key));
		asking.set(key, result);
		return result;
	};
}
