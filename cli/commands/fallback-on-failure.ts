import { DiscoError } from "../../lib/errors.ts";

/**
 * Returns an error handler for a request whose result is optional. The handler returns `fallback` if the request
 * failed, and rethrows all other errors.
 */
export function fallbackOnFailure<Fallback>(fallback: Fallback): (error: unknown) => Fallback {
	return (error) => {
		if (error instanceof DiscoError) return fallback;
		throw error;
	};
}
