import { DiscoError, errorMessage } from "../../lib/errors.ts";

/** Returns whether a write has failed because of the rendered data, so that new data may resolve it. */
export function dependsOnData({ code }: DiscoError): boolean {
	return code === "CHECK_FAILED" || code === "DESTINATION_INVALID";
}

/** Returns whether a check has kept a rendered text off the disk. */
export function isRefusal(error: DiscoError | undefined): boolean {
	return error?.code === "CHECK_FAILED" || error?.code === "HAPROXY_REJECTS_FILE";
}

/** Converts a thrown value to a `DiscoError`. Errors of other types get the code `TEMPLATE_FAILED`. */
export function asDiscoError(thrown: unknown): DiscoError {
	if (thrown instanceof DiscoError) return thrown;
	return new DiscoError("TEMPLATE_FAILED", errorMessage(thrown), { cause: thrown });
}
