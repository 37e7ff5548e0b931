import { errorCode, errorMessage } from "../../../lib/errors.ts";

/** The start of the error that Consul and disco return for an RPC method that they do not have. */
export const unknownMethodPrefix = "rpc: can't find";

/** Returns whether a call has failed because the server runs Consul or an older disco, which lacks the method. */
export function isUnknownMethod(error: unknown): boolean {
	return errorCode(error) === "RPC_FAILED" && errorMessage(error).includes(unknownMethodPrefix);
}
