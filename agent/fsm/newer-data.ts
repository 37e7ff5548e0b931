import { DiscoError } from "../../lib/errors.ts";

/** Returns the error for data that must have been written by a newer version. `what` describes the unknown part. */
export function newerDataError(what: string): DiscoError {
	return new DiscoError("DATA_NEWER", `a newer version of disco wrote ${what}, which this version does not support`);
}
