import { type ErrorCode, errorCode } from "./errors.ts";

/** Returns whether an error, or one of the errors that caused it, has one of these codes. */
export function isCausedBy(thrown: unknown, ...codes: readonly ErrorCode[]): boolean {
	// A set ends the search if causes form a cycle. Its iterator also visits the entries that are added on the way.
	const errors = new Set([thrown]);
	for (const error of errors) {
		const code = errorCode(error);
		if (code !== undefined && codes.includes(code)) return true;

		if (error instanceof Error) errors.add(error.cause);
		if (error instanceof AggregateError) for (const each of error.errors) errors.add(each);
	}
	return false;
}
