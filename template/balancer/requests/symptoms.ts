import type { Symptom } from "../traffic/symptom.ts";
import type { LogLine } from "./log-line.ts";

/** A client that disconnects sooner than this has probably just clicked another link. */
const abandonedAfterMs = 1_000;

/** Classifies a failed request. Returns undefined for a success, a rejection, or a failure caused by the client. */
export function detectSymptom({ termination, status, server, rule, method, durationMs }: LogLine): Symptom | undefined {
	const hasWaited = durationMs >= abandonedAfterMs;
	if (rule === "login") return status >= 500 || (termination === "CR" && hasWaited) ? "login-failed" : undefined;

	const hasLeft = /^C[CHQ]$/.test(termination);
	if (server === "hold" || (server === "" && termination === "SC"))
		return hasLeft && !hasWaited ? undefined : "hold-expired";
	if (server === "") return undefined;

	if (hasLeft) return hasWaited ? "abandoned" : undefined;
	if (/^[Cc]/.test(termination) && status < 500) return undefined;
	if (status >= 500 || /^(?:[Ss][CH]|PH)$/.test(termination)) return "failed";
	if (status < 200 || status >= 400) return undefined;

	// HAProxy reports the same state for a complete response that leaves the request body unread, so truncation is
	// certain only for a GET.
	const isTruncated = termination === "SD" && method === "GET";
	return isTruncated || rule.startsWith("grpc-") ? "failed-late" : undefined;
}
