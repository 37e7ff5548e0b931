import type { Steps } from "../../../lib/async/steps.ts";
import { BoundedMap } from "../../../lib/collections/bounded-map.ts";

/** Limits the number of cached replies and their total size. */
const repliesMax = 4_096;
const bytesMax = 32 * 1024 * 1024;

type Decode<Reply> = (encoded: Uint8Array) => Steps<Reply>;

/**
 * Caches the last reply to each request, both as bytes and as a decoded object. If the same bytes arrive again, the
 * same object is returned. That saves the decoding, and lets caches that are keyed by the object (such as those for
 * serialized HTTP responses) work as they do on a server.
 */
export interface ReplyCache {
	getOrDecode<Reply>(key: string, encoded: Uint8Array, decode: Decode<Reply>): Steps<Reply>;
}

export function createReplyCache(): ReplyCache {
	const cache = new BoundedMap<string, { readonly encoded: Uint8Array; readonly reply: unknown }>({
		entriesMax: repliesMax,
		weightMax: bytesMax,
	});

	return {
		*getOrDecode<Reply>(key: string, encoded: Uint8Array, decode: Decode<Reply>): Steps<Reply> {
			const cached = cache.get(key);
			// A reply that is cached under the same key was decoded in the same way, so it has the same type.
			if (cached !== undefined && Buffer.compare(cached.encoded, encoded) === 0) return cached.reply as Reply;

			// A huge reply is not cached, because it would evict most other entries.
			if (encoded.length > bytesMax / 2) {
				cache.delete(key);
				return yield* decode(encoded);
			}

			// Copy the bytes. Otherwise they, and the KV values that point into them, would keep the whole receive buffer in
			// memory.
			const copy = new Uint8Array(encoded);
			const reply = yield* decode(copy);
			cache.set(key, { encoded: copy, reply }, copy.length);
			return reply;
		},
	};
}
