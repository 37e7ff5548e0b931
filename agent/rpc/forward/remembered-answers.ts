import type { Steps } from "../../../lib/steps.ts";

/**
 * Limits the number of requests whose last answer is remembered, and the bytes of all answers. The requests that were made longest
 * ago are forgotten first.
 */
const questionsMax = 512;
const bytesMax = 32 * 1024 * 1024;

/**
 * Remembers the last answer to each request, as bytes and as the decoded object. If the same bytes arrive again, the result is the
 * same object: nothing is decoded, and everything made from the object (serialized answers) is shared, as on a server.
 */
export interface RememberedAnswers {
	answerTo<Answer>(question: string, encoded: Uint8Array, decode: Steps<Answer>): Steps<Answer>;
}

export function createRememberedAnswers(): RememberedAnswers {
	const remembered = new Map<string, { readonly encoded: Uint8Array; readonly answer: unknown }>();
	let sizeBytes = 0;

	function forget(question: string): void {
		sizeBytes -= remembered.get(question)?.encoded.length ?? 0;
		remembered.delete(question);
	}

	return {
		*answerTo<Answer>(question: string, encoded: Uint8Array, decode: Steps<Answer>): Steps<Answer> {
			const known = remembered.get(question);
			const isSame = known !== undefined && Buffer.compare(known.encoded, encoded) === 0;
			// The stored answer to the same question was decoded in the same way, so it has the same type.
			const answer = isSame ? (known.answer as Answer) : yield* decode;
			// Moves the question to the end of the order, whether its answer has changed or not.
			forget(question);
			if (encoded.length > bytesMax / 2) return answer;
			remembered.set(question, { encoded: isSame ? known.encoded : encoded.slice(), answer });
			sizeBytes += encoded.length;
			for (const [oldest] of remembered) {
				if (remembered.size <= questionsMax && sizeBytes <= bytesMax) break;
				forget(oldest);
			}
			return answer;
		},
	};
}
