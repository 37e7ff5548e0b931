import { DiscoError } from "../../../../lib/errors.ts";

/** Returns the error for invalid input. `text` must match Consul's message, because clients compare it. */
export function aclInvalid(text: string): DiscoError {
	return new DiscoError("ACL_INVALID", text);
}

/** Returns the error for an unknown token. Consul agents compare the message to decide whether to retry. */
export function aclNotFound(detail = ""): DiscoError {
	return new DiscoError("ACL_NOT_FOUND", `ACL not found${detail}`);
}
