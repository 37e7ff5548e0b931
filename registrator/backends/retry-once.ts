import { errorCode } from "../../lib/errors.ts";

/**
 * Runs `call`, and retries it once, immediately, if the connection fails. The agent may close a keep-alive connection
 * just as it is reused, in which case a new connection succeeds. Use this only for idempotent calls.
 */
export async function withOneRetry(call: () => Promise<void>): Promise<void> {
	try {
		await call();
	} catch (error) {
		if (errorCode(error) !== "AGENT_UNREACHABLE") throw error;
		await call();
	}
}
