import { DiscoError } from "../errors.ts";

/**
 * Returns an error handler for a request whose result is optional. The handler returns `fallback` for a `DiscoError`,
 * which means that the request failed. It rethrows all other errors, because they indicate bugs.
 */
export function fallbackOnFailure<Fallback>(fallback: Fallback): (error: unknown) => Fallback {
	return (error) => {
		if (error instanceof DiscoError) return fallback;
		throw error;
	};
}
