import { DiscoError } from "../../../lib/errors.ts";
import { answerOfThread, threadProgram } from "../../../lib/node/one-answer-thread.ts";
import type { Mistake, Syntax } from "../../../lib/syntax/index.ts";
import type { CheckedText } from "./thread.ts";

/** Longer texts are parsed in a thread of their own, so that they do not delay other requests. */
export const shortMax = 8 * 1024;
const waitingMax = 16;
const heapMiB = 256;

let waiting = 0;
let latest: Promise<unknown> = Promise.resolve();

/**
 * Returns the first mistake in a text, like `findMistake`, but does not block this thread with long texts. They are parsed one after the other,
 * so that they use only one core. Fails with `SERVER_OVERLOADED` if too many are waiting.
 */
export async function findMistakeAside(text: string, syntax: Syntax): Promise<Mistake | undefined> {
	const program = text.length > shortMax ? threadProgram("disco.syntax-thread.mjs") : undefined;
	if (program === undefined) {
		const { findMistake } = await import("../../../lib/syntax/index.ts");
		return findMistake(text, syntax);
	}
	if (waiting >= waitingMax) {
		throw new DiscoError("SERVER_OVERLOADED", `${waiting} texts wait to be checked; try again later`, {
			retryable: true,
		});
	}
	waiting++;
	const workerData: CheckedText = { text, syntax };
	const options = { workerData, resourceLimits: { maxOldGenerationSizeMb: heapMiB } };
	const checking = latest.then(() => answerOfThread<Mistake | undefined>(program, options));
	latest = checking.catch(() => undefined);
	try {
		return await checking;
	} finally {
		waiting--;
	}
}
