import { DiscoError } from "../../lib/errors.ts";

/** Returns an error handler for a request whose answer is optional. It returns `fallback` if the request failed, and throws all other errors. */
export function ifUnanswered<Fallback>(fallback: Fallback): (error: unknown) => Fallback {
	return (error) => {
		if (error instanceof DiscoError) return fallback;
		throw error;
	};
}
