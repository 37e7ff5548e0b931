import { DiscoError, type ErrorCode, errorMessage } from "../../../lib/errors.ts";
import { consulErrorText } from "../../endpoints/index.ts";
import { plainText, type Reply } from "./reply.ts";

/**
 * Maps error codes to status codes. Consul returns 400 for errors that its HTTP layer detects, and 500 for nearly all
 * others. Clients depend on some of these responses, so their status and text are decided in this file only.
 */
const statusByCode: Readonly<Record<string, number>> = {
	HTTP_BAD_REQUEST: 400,
	HTTP_TOO_LARGE: 413,
	TEXT_ENCODING: 400,
	JSON_INVALID: 400,
	JSON_FIELD_INVALID: 400,
	SERVICE_INVALID: 400,
	CHECK_INVALID: 400,
	ROUTE_INVALID: 400,
	DURATION_INVALID: 400,
	ACL_OFF: 401,
	PERMISSION_DENIED: 403,
	ACL_NOT_FOUND: 403,
	ACL_BOOTSTRAP_DONE: 403,
	HTTP_NOT_FOUND: 404,
	SERVICE_UNKNOWN: 404,
	CHECK_UNKNOWN: 404,
	AGENT_UNKNOWN: 404,
	CHECK_SERVICE_UNKNOWN: 404,
	JOIN_TOKEN_INVALID: 400,
	JOIN_TOKEN_UNKNOWN: 404,
	MEMBERSHIP_OFF: 404,
	JOIN_REFUSED: 409,
	SERVICE_IN_FILE: 409,
	STANDBY_TOO_MANY: 429,
	STAGE_NONE: 404,
	STAGE_REFUSED: 409,
	SECURE_REFUSED: 409,
	AUTHORITY_INVALID: 400,
	ROTATION_REFUSED: 409,
	ACL_EXPLAIN_TOO_LARGE: 400,
	ACL_EXPLAIN_ELSEWHERE: 400,
	KV_EXPORT_INVALID: 400,
	KV_CHANGE_INVALID: 400,
	KV_SECRET_REFUSED: 400,
	KV_NOT_FOUND: 404,
	KV_METHOD_UNKNOWN: 404,
	METHOD_UNKNOWN: 404,
	KV_CONFLICT: 409,
	KV_BUSY: 409,
	KV_UNDO_IMPOSSIBLE: 409,
	KV_PREVIEW_OUTDATED: 412,
	KV_CHANGE_TOO_LARGE: 413,
	ENTRY_TOO_LARGE: 413,
	WAITERS_TOO_MANY: 429,
	LOGINS_TOO_MANY: 429,
	ACTIONS_TOO_MANY: 429,
	REQUEST_LOG_BUSY: 429,
	SERVER_OVERLOADED: 429,
	LOG_BUSY: 503,
	BODIES_TOO_LARGE: 503,
	WAIT_ABORTED: 503,
	STATE_FULL: 507,
} satisfies Partial<Record<ErrorCode, number>>;

/** Creates an error that results in status 400. */
export function badRequest(message: string): DiscoError {
	return new DiscoError("HTTP_BAD_REQUEST", message);
}

/**
 * Returns the response for an error that a handler threw. `unexpected` means that the error is a bug in disco, so the
 * caller must log it.
 */
export function failureReply(thrown: unknown): { readonly reply: Reply; readonly unexpected: boolean } {
	if (!(thrown instanceof DiscoError)) return { reply: plainText(500, errorMessage(thrown)), unexpected: true };
	const status = statusByCode[thrown.code] ?? 500;
	const headers = isTemporaryOverload(status, thrown) ? { "Retry-After": "1" } : {};
	return { reply: plainText(status, responseText(thrown), headers), unexpected: false };
}

/** Returns whether the error is a temporary overload, so that the same request is likely to succeed later. */
function isTemporaryOverload(status: number, { retryable }: DiscoError): boolean {
	return retryable && (status === 429 || status === 503);
}

/** Returns the body of the error response, with the prefix that Consul uses for this kind of error. */
function responseText(error: DiscoError): string {
	// oxlint-disable-next-line typescript/switch-exhaustiveness-check -- most codes need no text of their own
	switch (error.code) {
		case "JSON_INVALID":
		case "JSON_FIELD_INVALID":
			return `Request decode failed: ${error.message}`;
		case "ACL_BOOTSTRAP_DONE":
			return `Permission denied: ${error.message}`;
		default:
			return consulErrorText(error);
	}
}
