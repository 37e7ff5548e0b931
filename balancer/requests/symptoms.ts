import type { Symptom } from "../traffic/symptom.ts";
import type { LogLine } from "./log-line.ts";

/** A client that disconnects sooner than this has probably just clicked another link. */
const abandonedAfterMs = 1_000;
/**
 * HAProxy does not log whether a request was complete. A client that has sent more than this was probably uploading.
 */
const uploadBytesMin = 16_384;

// These patterns match HAProxy's termination states, which are explained at `detectSymptom`.
const clientLeftWhileWaiting = /^C[CHQ]$/;
const endedByClient = /^[Cc]/;
const serverGaveNoValidResponse = /^(?:[Ss][CH]|PH)$/;

/**
 * Classifies a failed request. Returns undefined for a success, for a request that the balancer rejected on purpose,
 * and for a transfer that the client broke off.
 *
 * In HAProxy's termination state, the first letter says who ended the request: the client (C), the server (S) or
 * HAProxy (P), in lowercase for a timeout. The second gives the phase: request (R), queue (Q), connect (C), response
 * headers (H) or data (D).
 */
export function detectSymptom(line: LogLine): Symptom | undefined {
	const { termination, status, server, rule, method, durationMs } = line;
	const hasWaited = durationMs >= abandonedAfterMs;

	// The request has ended during forward auth.
	if (rule === "login") {
		if (status >= 500) return "login-failed";
		return termination === "CR" && hasWaited ? "login-abandoned" : undefined;
	}

	const hasClientLeft = clientLeftWhileWaiting.test(termination);
	// `hold` is the placeholder server at which requests wait while a route has no instance.
	const foundNoInstance = server === "hold" || rule === "hold" || (server === "" && termination === "SC");
	if (foundNoInstance) return hasClientLeft && !hasWaited ? undefined : "hold-expired";
	if (server === "") return undefined;

	if (hasLeftDuringHold(line)) return hasWaited ? "left-during-hold" : "cancelled";
	if (hasClientLeft) return hasWaited && !mayBeUpload(line) ? "abandoned" : "cancelled";
	if (endedByClient.test(termination) && status < 500) return undefined;
	if (status >= 500 || serverGaveNoValidResponse.test(termination)) return "failed";
	if (status < 200 || status >= 400) return undefined;

	// The status indicates a success, but the response may have been cut off. HAProxy also reports `SD` for a complete
	// response that leaves the request body unread, so truncation is certain only for a GET.
	const isTruncated = termination === "SD" && method === "GET";
	return isTruncated || rule.startsWith("grpc-") ? "failed-late" : undefined;
}

function mayBeUpload({ method, sentBytes = Infinity, bodyBytes }: LogLine): boolean {
	return method !== "GET" && (sentBytes > uploadBytesMin || sentBytes < bodyBytes);
}

/**
 * Returns whether the client left while its request was held (`ROUTE_HOLD`). HAProxy often notices that only after the
 * release, and then logs the instance that it has just chosen, although that had no time to respond.
 */
export function hasLeftDuringHold({ termination, durationMs, heldMs }: LogLine): boolean {
	return heldMs !== undefined && clientLeftWhileWaiting.test(termination) && durationMs - heldMs < abandonedAfterMs;
}

/** Returns whether the client left before it got a response. HAProxy logs that as 400, although it sends nothing. */
export function hasLeftWithoutResponse({ termination, status }: LogLine): boolean {
	return clientLeftWhileWaiting.test(termination) && status === 400;
}
