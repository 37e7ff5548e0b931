import { errorCode } from "../errors.ts";

/**
 * Decides which refusals by access control are worth a line in the log. A program repeats a refused read until the token may do it, and
 * several reads may be refused for the same reason.
 */
export interface Refusals {
	/** Returns false if the error is a refusal whose reason was already reported. */
	isNews(id: string, error: Error): boolean;
	/** Records that a read has succeeded, so that a later refusal is reported again. */
	answered(id: string): void;
}

export function createRefusals(): Refusals {
	/** The reads that were refused, by the reason. */
	const refused = new Map<string, Set<string>>();
	const answered = (id: string) => {
		for (const [reason, ids] of refused) if (ids.delete(id) && ids.size === 0) refused.delete(reason);
	};
	return {
		answered,
		isNews(id, error) {
			const reason = refusalOf(error);
			if (reason === undefined) return true;
			const known = refused.get(reason);
			if (known === undefined) answered(id);
			refused.set(reason, (known ?? new Set()).add(id));
			return known === undefined;
		},
	};
}

/** Returns the agent's text of an answer with status 403, or why an empty answer was not accepted. */
function refusalOf(error: Error): string | undefined {
	if (errorCode(error) === "READ_DENIED") return error.message;
	if (errorCode(error) !== "HTTP_STATUS" || !("status" in error) || error.status !== 403) return undefined;
	return "body" in error ? String(error.body) : error.message;
}
