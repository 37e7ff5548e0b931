import { InOrder } from "../../../lib/async/in-order.ts";
import { inSlices } from "../../../lib/async/in-slices.ts";
import type { Steps } from "../../../lib/async/steps.ts";
import { nodeClock } from "../../../lib/node/index.ts";
import { decodeTextInSteps } from "../handler/body.ts";
import { withReservedBytes } from "./read-body.ts";

/** Handlers parse bodies up to this size without yielding, which takes a few milliseconds. */
export const smallBodyBytesMax = 64 * 1024;

const parseQueue = new InOrder();

/**
 * Decodes a body to text and parses it, both in time slices. Only one body is parsed at a time, because parsing needs
 * many times the memory of the text. Fails with the errors of `parse`, with `TEXT_ENCODING`, or with `BODIES_TOO_LARGE`
 * if too many bodies are waiting.
 */
export function parseLargeBody<Result>(body: Uint8Array, parse: (text: string) => Steps<Result>): Promise<Result> {
	function* steps(): Steps<Result> {
		const text = yield* decodeTextInSteps(body);
		yield;
		return yield* parse(text);
	}

	return withReservedBytes(body.length, () => parseQueue.run(() => inSlices(steps(), nodeClock)));
}
