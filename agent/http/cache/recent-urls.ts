import { fnv1aHash } from "./versions.ts";

/** Number of hash buckets; must be a power of 2. */
const bucketCount = 4_096;
/**
 * Number of hashes per bucket. With only one, two URLs in the same bucket that are requested alternately would keep
 * evicting each other.
 */
const bucketSize = 4;

/**
 * Remembers which URLs were requested recently, so that the cache can skip those that are requested only once. It
 * stores the hashes of about 16,000 URLs in a table of fixed size.
 */
export class RecentUrls {
	readonly #hashes = new Int32Array(bucketCount * bucketSize);

	/** Records the URL, and returns whether it was recorded before. */
	add(url: string): boolean {
		const hashes = this.#hashes;
		const hash = fnv1aHash(url);
		const bucketStart = ((hash ^ (hash >>> 16)) & (bucketCount - 1)) * bucketSize;
		for (let at = bucketStart; at < bucketStart + bucketSize; at++) if (hashes[at] === hash) return true;

		// Insert the hash at the front of its bucket, which pushes out the oldest one.
		for (let at = bucketStart + bucketSize - 1; at > bucketStart; at--) hashes[at] = hashes[at - 1] as number;
		hashes[bucketStart] = hash;
		return false;
	}
}
