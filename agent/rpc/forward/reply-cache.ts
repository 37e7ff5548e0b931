import type { Steps } from "../../../lib/async/steps.ts";
import { BoundedMap } from "../../../lib/collections/bounded-map.ts";

/** Limits the number of requests whose last answer is cached, and the bytes of all answers. */
const questionsMax = 4_096;
const bytesMax = 32 * 1024 * 1024;

type Decode<Reply> = (encoded: Uint8Array) => Steps<Reply>;

/**
 * Caches the last answer to each request, as bytes and as the decoded object. If the same bytes arrive again, the result is the
 * same object: nothing is decoded, and everything made from the object (serialized answers) is shared, as on a server.
 */
export interface ReplyCache {
	answerTo<Reply>(question: string, encoded: Uint8Array, decode: Decode<Reply>): Steps<Reply>;
}

export function createReplyCache(): ReplyCache {
	const cache = new BoundedMap<string, { readonly encoded: Uint8Array; readonly answer: unknown }>({
		entriesMax: questionsMax,
		weightMax: bytesMax,
	});
	return {
		*answerTo<Reply>(question: string, encoded: Uint8Array, decode: Decode<Reply>): Steps<Reply> {
			const cached = cache.get(question);
			// The stored answer to the same question was decoded in the same way, so it has the same type.
			if (cached !== undefined && Buffer.compare(cached.encoded, encoded) === 0) return cached.answer as Reply;
			if (encoded.length > bytesMax / 2) {
				cache.delete(question);
				return yield* decode(encoded);
			}
			// The bytes and the values of keys in them would keep everything in memory that was received together with them.
			const own = new Uint8Array(encoded);
			const answer = yield* decode(own);
			cache.set(question, { encoded: own, answer }, own.length);
			return answer;
		},
	};
}
