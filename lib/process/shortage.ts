import { isCausedBy } from "../errors.ts";

/**
 * The delays for a write or a start that has had no effect. Such a step can do no harm, so it is repeated without an
 * end.
 */
export const harmlessRetryDelay = { firstMs: 1_000, maxMs: 30_000 };

/** Returns whether a step has failed because disk space, descriptors, processes or memory have run out. */
export function isShortage(error: unknown): boolean {
	return isCausedBy(error, "ENOSPC", "EDQUOT", "EMFILE", "ENFILE", "EAGAIN", "ENOMEM");
}
