// disco-template and disco-env select instances with `SERVICE where EXPRESSION`. The agent evaluates the expression.

import { DiscoError } from "../../lib/errors.ts";

/** Splits `SELECTOR where FILTER`. The filter comes last, so that it can contain any character. */
export function splitFilter(text: string): { readonly selector: string; readonly filter: string | undefined } {
	const separator = /\swhere\s+(?=\S)/.exec(text);
	if (separator === null) return { selector: text, filter: undefined };
	return {
		selector: text.slice(0, separator.index).trimEnd(),
		filter: text.slice(separator.index + separator[0].length).trimEnd(),
	};
}

/** The opposite of `splitFilter`. */
export function joinFilter(selector: string, filter: string | undefined): string {
	return filter === undefined ? selector : `${selector} where ${filter}`;
}

/** What a read that is repeated changes in its options. */
interface Probe {
	readonly index?: 0;
	readonly filter?: string;
}

/**
 * Reads instances with a filter, if there is one. Agents reject an invalid filter with status 500, like a passing
 * failure. So the filter is blamed only if the read then works without it, and fails with it as before.
 *
 * Errors: `FILTER_INVALID`, and those of `read`.
 */
export async function readWithFilter<Result>(
	filter: string | undefined,
	read: (options: Probe) => Promise<Result>,
): Promise<Result> {
	if (filter === undefined) return read({});

	try {
		return await read({ filter });
	} catch (error) {
		const reason = findRefusal(error);
		if (reason === undefined) throw error;
		await read({ index: 0 });

		return read({ index: 0, filter }).catch((again: unknown) => {
			if (findRefusal(again) !== reason) throw again;
			const example = "Service.Meta.version == 2 and blue in Service.Tags";
			const advice = `a filter compares the fields of Service, Node and Checks in the HTTP API, as in ${example}`;
			const cause = reason.replace(/\s+/g, " ");
			throw new DiscoError("FILTER_INVALID", `the agent rejects the filter: ${cause}; ${advice}`, { cause: again });
		});
	}
}

/** Returns the body of a response with which an agent may have rejected a filter. */
function findRefusal(error: unknown): string | undefined {
	if (!(error instanceof DiscoError && "status" in error && "body" in error)) return undefined;
	return error.status === 400 || error.status === 500 ? String(error.body) : undefined;
}
