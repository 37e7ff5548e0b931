import { BoundedMap } from "../../../lib/collections/bounded-map.ts";

/** The maximum number of cached hashes. The oldest is evicted first. */
const textsMax = 1024;

/**
 * Wraps a hash function with a cache of its latest results. A client sends the same secret with every request, and
 * hashing it would cost more than the rest of the permission check. Lookups use V8's string hash, which is seeded
 * differently in each process, so timing does not reveal how much of a guessed secret is correct.
 */
export function cacheHashes(hash: (text: string) => string): (text: string) => string {
	const cache = new BoundedMap<string, string>({ entriesMax: textsMax });
	return (text) => {
		let result = cache.peek(text);
		if (result === undefined) {
			result = hash(text);
			cache.set(text, result);
		}
		return result;
	};
}
