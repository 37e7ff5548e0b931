import { InOrder } from "../../../lib/async/in-order.ts";
import { inSlices } from "../../../lib/async/in-slices.ts";
import type { Steps } from "../../../lib/async/steps.ts";
import { nodeClock } from "../../../lib/node/index.ts";
import { textInSteps } from "../handler/body.ts";
import { holdingBytes } from "./read-body.ts";

/** Handlers parse bodies up to this size without a pause, which takes a few milliseconds. */
export const smallBodyBytesMax = 64 * 1024;

const parsing = new InOrder();

/**
 * Converts a body to text and parses it, both in slices. Bodies take turns, because a parsed one needs many times the memory of its text. Fails like
 * `parse`, with `TEXT_ENCODING`, and with `BODIES_TOO_LARGE` if too many are waiting.
 */
export function parseInTurn<Result>(body: Uint8Array, parse: (text: string) => Steps<Result>): Promise<Result> {
	function* steps(): Steps<Result> {
		const text = yield* textInSteps(body);
		yield;
		return yield* parse(text);
	}
	return holdingBytes(body.length, () => parsing.run(() => inSlices(steps(), nodeClock)));
}
