/**
 * Matches requests that are not rejected when the agent is overloaded, because their client would lose a session, a
 * lock or the health of a service. Consul's clients watch their locks with consistent reads, and many versions give up
 * a lock when such a read fails.
 */
const vitalRequestPattern =
	/^(?:PUT \/v1\/session\/renew\/|PUT \/v1\/agent\/check\/(?:pass|warn|fail|update)\/|PUT \/v1\/kv\/[^ ]*[?&]release=|GET \/v1\/kv\/[^ ]*[?&]consistent\b)/;

/**
 * Returns whether a request is exempt from rejection under overload. `requestStart` must begin with its method and URL.
 */
export function isVital(requestStart: string): boolean {
	return vitalRequestPattern.test(requestStart);
}

/** How long a rejected client should wait before retrying. */
const retryAfterSeconds = 1;

export const overloadText =
	"This agent is receiving more requests than it can handle; try again later, or use another agent\n";

/**
 * Returns the status and headers for a rejected request. Like Consul, it uses 429 if another server could handle the
 * request, and 503 if only the leader can.
 */
export function overloadHead(method: string): { readonly status: number; readonly headers: readonly string[] } {
	return {
		status: method === "GET" || method === "HEAD" ? 429 : 503,
		headers: [
			...["Retry-After", String(retryAfterSeconds)],
			...["Content-Type", "text/plain; charset=utf-8"],
			...["Content-Length", String(overloadText.length)],
		],
	};
}
