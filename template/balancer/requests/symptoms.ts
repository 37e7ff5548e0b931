import type { Symptom } from "../traffic/symptom.ts";
import type { LogLine } from "./log-line.ts";

/** A client that leaves earlier has probably just clicked on another link. */
const patienceMs = 1_000;

/** Returns undefined for a success, a refusal, and a failure that the client has caused. */
export function symptomOf({ termination, status, server, rule, method, durationMs }: LogLine): Symptom | undefined {
	const hasWaited = durationMs >= patienceMs;
	if (rule === "login") return status >= 500 || (termination === "CR" && hasWaited) ? "login-failed" : undefined;

	const hasLeft = /^C[CHQ]$/.test(termination);
	if (server === "hold" || (server === "" && termination === "SC"))
		return hasLeft && !hasWaited ? undefined : "hold-expired";
	if (server === "") return undefined;

	if (hasLeft) return hasWaited ? "abandoned" : undefined;
	if (/^[Cc]/.test(termination) && status < 500) return undefined;
	if (status >= 500 || /^(?:[Ss][CH]|PH)$/.test(termination)) return "failed";
	if (status < 200 || status >= 400) return undefined;

	// HAProxy has the same state for a complete response that leaves the request's body unread, so only a GET is certain.
	const isTruncated = termination === "SD" && method === "GET";
	return isTruncated || rule.startsWith("grpc-") ? "failed-late" : undefined;
}
