import { DiscoError } from "../../../../lib/errors.ts";

/** Returns the error for invalid input. `text` is the one that Consul sends, because clients compare it. */
export function aclInvalid(text: string): DiscoError {
	return new DiscoError("ACL_INVALID", text);
}

/** Returns the error for an unknown token. Consul's agents compare the text to decide whether to ask again. */
export function aclNotFound(detail = ""): DiscoError {
	return new DiscoError("ACL_NOT_FOUND", `ACL not found${detail}`);
}
