import { DiscoError } from "../errors.ts";

/** Returns the error for a Compose file or an env file that cannot be read. */
export function invalid(message: string, cause?: unknown): DiscoError {
	return new DiscoError("SOURCE_INVALID", message, { cause, retryable: true });
}
