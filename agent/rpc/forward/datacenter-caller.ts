import type { Clock } from "../../../lib/env/index.ts";
import { errorCode, errorMessage } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import { type Caller, withWait } from "./caller.ts";
import { computeCallTimeoutMs } from "./client-caller.ts";
import { type DatacenterRouter, datacenterUnreachable } from "./datacenter-router.ts";
import { isSafeToRetry, isUnreachable, remainingWaitMs } from "./hold.ts";
import { createReplyCache } from "./reply-cache.ts";
import type { ServerConnections } from "./servers.ts";

/**
 * After a call has taken this long, no more servers are tried, so that the caller does not wait for each one to fail.
 */
const failoverMsMax = 10_000;

/**
 * Creates a caller for another datacenter. It calls one of the servers there, which finds its leader or waits for one.
 * If a server is unreachable, the next one is tried immediately. When no servers are left, the call fails with
 * `DATACENTER_UNREACHABLE`.
 */
export function createDatacenterCaller(deps: {
	/** The other datacenter. */
	readonly datacenter: string;
	readonly router: DatacenterRouter;
	readonly connections: ServerConnections;
	readonly clock: Clock;
	readonly logger: Logger;
}): Caller {
	const { datacenter, router, connections, clock, logger } = deps;
	/**
	 * The last failure logged for each server, to avoid repeating warnings: a datacenter may be unavailable for days
	 * while calls keep coming.
	 */
	const lastFailures = new Map<string, string>();

	/**
	 * Retries a read that was interrupted because this agent replaced its connection. The same server is used, because it
	 * may be the only one in its datacenter.
	 */
	async function retryIfReplaced<Reply>(read: () => Promise<Reply>): Promise<Reply> {
		for (;;) {
			try {
				return await read();
			} catch (error) {
				if (errorCode(error) !== "CONNECTION_REPLACED") throw error;
			}
		}
	}

	return {
		datacenter,
		cache: createReplyCache(),
		address() {
			const [address] = router.route(datacenter);
			if (address === undefined) throw datacenterUnreachable(datacenter, "no server is known");
			return address;
		},
		async call(method, argument, { isRead, waitMs, signal }) {
			const startedAtMs = clock.monotonicMs();
			const failoverDeadlineMs = startedAtMs + failoverMsMax;

			const callServer = (address: string) => {
				const remainingMs = remainingWaitMs(waitMs, clock.monotonicMs() - startedAtMs);
				return connections.call(address, method, withWait(argument, remainingMs), {
					timeoutMs: computeCallTimeoutMs(remainingMs),
					signal,
				});
			};

			let lastError: unknown;
			for (const address of router.route(datacenter)) {
				try {
					const reply = await (isRead ? retryIfReplaced(() => callServer(address)) : callServer(address));
					lastFailures.delete(address);
					return reply;
				} catch (error) {
					// The server replied with an error, or the caller cancelled: do not try another server.
					if (!isUnreachable(error)) throw error;
					router.markFailed(datacenter, address);

					const message = errorMessage(error);
					const level = lastFailures.get(address) === message ? "debug" : "warn";
					lastFailures.set(address, message);
					logger[level]("a server in another datacenter is not responding", {
						datacenter,
						server: address,
						method: method.name,
						error: message,
					});

					lastError = error;
					if (!isSafeToRetry(error, isRead) || clock.monotonicMs() >= failoverDeadlineMs) break;
				}
			}

			// Replace the connection error's code. Otherwise the agent that called us would conclude that this server is
			// unreachable, rather than the other datacenter.
			throw datacenterUnreachable(datacenter, errorMessage(lastError), lastError);
		},
	};
}
