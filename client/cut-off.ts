import { isClientError, isHttpStatus } from "./errors.ts";

/** A blocking query that fails sooner than this cannot have hit a proxy's idle timeout. */
export const quietMsMin = 500;

/** Proxies send these statuses when they give up on a response. 524 is Cloudflare's. */
const proxyStatuses = [408, 502, 503, 504, 524];

/**
 * Returns whether a proxy may have cut off a blocking query because it was idle. The caller then retries the read
 * without blocking, which shows whether the agent has really failed. `index` is the index that the query waited on; 0
 * means that it was not a blocking query.
 */
export function mayBeCutOff(error: unknown, index: number, elapsedMs: number): boolean {
	return index !== 0 && elapsedMs >= quietMsMin && isConnectionFailure(error);
}

/** Returns whether a query got no response from the agent, which may then have been replaced by one with other data. */
export function isLost(error: unknown): boolean {
	return isConnectionFailure(error) || isClientError(error, "REQUEST_TIMEOUT");
}

function isConnectionFailure(error: unknown): boolean {
	return isClientError(error, "AGENT_UNREACHABLE") || proxyStatuses.some((status) => isHttpStatus(error, status));
}
