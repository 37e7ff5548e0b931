import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";

/** Closes something that the agent has opened. */
export type Closer = () => Promise<void> | void;

/**
 * Calls the closers in reverse order and removes them from the list. Errors are only logged, so that the remaining
 * closers still run.
 */
export async function closeAll(closers: Closer[], logger: Logger): Promise<void> {
	for (let closer = closers.pop(); closer !== undefined; closer = closers.pop()) {
		try {
			await closer();
		} catch (error) {
			logger.warn("failed to close a component of the agent", { error: errorMessage(error) });
		}
	}
}

/**
 * Resolves when `work` settles, or after `timeoutMs` at the latest. A rejection is ignored, so use this only for work
 * that logs its own errors or is retried elsewhere.
 */
export async function waitAtMost(work: Promise<unknown>, timeoutMs: number): Promise<void> {
	let timer: NodeJS.Timeout | undefined;
	const timeout = new Promise<void>((resolve) => {
		timer = setTimeout(resolve, timeoutMs);
	});

	await Promise.race([work.catch(() => undefined), timeout]);
	clearTimeout(timer);
}
