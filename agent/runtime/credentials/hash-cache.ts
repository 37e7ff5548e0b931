import { BoundedMap } from "../../../lib/collections/bounded-map.ts";

/** Limits the cached texts. The oldest one is evicted first. */
const textsMax = 1024;

/**
 * Returns a hash function that caches its latest results, because a client sends the same secret with each request, and hashing it would
 * cost more than the rest of a permission check. Secrets are found by V8's own hash, which is different in each process, so the time does
 * not tell a client how much of a guessed secret is right.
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
