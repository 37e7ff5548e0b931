import type { KnownErrorCode } from "./error-codes.ts";

/**
 * The code of an error. Inside disco, the compiler checks it against the list of known codes. For users of
 * `disco/client` it is any string, because they may create errors with codes of their own.
 */
export type ErrorCode = CodeTypes extends { readonly known: infer Code } ? Code : string;

/** Empty in the published declarations, from which the compiler strips internal members. */
interface CodeTypes {
	/** @internal */
	readonly known: KnownErrorCode;
}

/**
 * An expected error (a lost peer, bad input, no leader), with a code and a message for the user.
 *
 * Callers must check `code`, never the message. Programming errors are reported by a failing `assert` instead of this
 * class.
 */
export class DiscoError extends Error {
	/** Stable name of this kind of error, in upper case with underscores: `KV_KEY_EMPTY`. */
	readonly code: ErrorCode;
	/** Whether the same call may succeed if it is retried unchanged (true for a lost connection, false for bad input). */
	readonly retryable: boolean;

	constructor(code: ErrorCode, message: string, options: { cause?: unknown; retryable?: boolean } = {}) {
		super(message, options.cause === undefined ? undefined : { cause: options.cause });
		this.name = "DiscoError";
		this.code = code;
		this.retryable = options.retryable ?? false;
	}
}

/** Begins the message of a failed `assert`. Such an error has no code, like all other programming errors. */
export const brokenInvariantText = "invariant broken";

/**
 * Throws if an invariant does not hold, so that the process stops instead of continuing with corrupt state. Hot code
 * paths pass a function that builds the message lazily.
 */
export function assert(condition: unknown, message: string | (() => string)): asserts condition {
	if (!condition) throw new Error(`${brokenInvariantText}: ${typeof message === "string" ? message : message()}`);
}

/** Returns the message of a thrown value, for a log line or stderr. */
export function errorMessage(thrown: unknown): string {
	return thrown instanceof Error ? thrown.message : String(thrown);
}

/**
 * Returns the `code` of a thrown value (ours, or one of Node's such as `ECONNREFUSED`), or undefined if it has none.
 * The type lists only the codes that we compare with, so callers must expect others too.
 */
export function errorCode(thrown: unknown): ErrorCode | undefined {
	if (typeof thrown !== "object" || thrown === null || !("code" in thrown)) return undefined;
	return typeof thrown.code === "string" ? (thrown.code as ErrorCode) : undefined;
}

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
