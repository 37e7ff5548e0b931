import { type Clock, pause } from "../../lib/env/index.ts";
import { errorCode } from "../../lib/errors.ts";
import { isClientError } from "../errors.ts";
import type { Requester, RequestOptions } from "./request.ts";

/** The pause between two attempts to connect. */
const attemptPauseMs = 50;

/**
 * Returns a requester that waits up to `waitMs` from its first request for an agent that has not opened its port yet.
 * It also retries writes, because a request without a connection was never sent. Once the agent has responded, it no
 * longer waits.
 */
export function withStartWait(requester: Requester, waitMs: number, clock: Clock): Requester {
	let deadlineMs: number | undefined;

	async function sendWhenListening<Response>(options: RequestOptions, send: () => Promise<Response>) {
		deadlineMs ??= clock.monotonicMs() + waitMs;

		for (;;) {
			try {
				const response = await send();
				deadlineMs = Number.NEGATIVE_INFINITY;
				return response;
			} catch (error) {
				if (!isNotListening(error) || clock.monotonicMs() >= deadlineMs) throw error;
			}
			await pause(attemptPauseMs, clock, options.signal);
		}
	}

	return {
		...requester,
		request: (options) => sendWhenListening(options, () => requester.request(options)),
		stream: (options) => sendWhenListening(options, () => requester.stream(options)),
		call: (options) => sendWhenListening(options, () => requester.call(options)),
	};
}

/** Returns whether the port is closed, or the Unix socket does not exist. */
function isNotListening(error: unknown): boolean {
	return isClientError(error, "AGENT_UNREACHABLE") && ["ECONNREFUSED", "ENOENT"].includes(errorCode(error.cause) ?? "");
}
