import { inSlices } from "../../../lib/node/index.ts";
import type { Steps } from "../../../lib/steps.ts";
import { textInSteps } from "../handler/body.ts";
import { holdingBytes } from "./read-body.ts";

/** Handlers parse bodies up to this size without a pause, which takes a few milliseconds. */
export const smallBodyBytesMax = 64 * 1024;

let latest: Promise<unknown> = Promise.resolve();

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
	return holdingBytes(body.length, () => {
		const parsed = latest.then(() => inSlices(steps()));
		// The caller gets the error, and the next body needs neither it nor the value.
		const ignore = () => undefined;
		latest = parsed.then(ignore, ignore);
		return parsed;
	});
}
