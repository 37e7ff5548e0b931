import type { Clock } from "../../../lib/env/index.ts";
import { errorCode, errorMessage } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import { type Caller, withWait } from "./caller.ts";
import { timeoutMsOf } from "./choice.ts";
import { type DatacenterRouter, datacenterUnreachable } from "./datacenter-router.ts";
import { isUnreachable, mayTryAgain, restOfWait } from "./hold.ts";
import { createReplyCache } from "./reply-cache.ts";
import type { Servers } from "./servers.ts";

/** No other server is tried after this time, because the caller has waited long enough. */
const tryMsMax = 10_000;

/**
 * Returns a caller for another datacenter. It calls one of the servers there, which finds its leader and, if necessary, waits for
 * one. If a server cannot be reached, the next one is tried immediately. If none is left, the call fails with
 * `DATACENTER_UNREACHABLE`.
 */
export function createDatacenterCaller(parts: {
	/** The other datacenter. */
	readonly datacenter: string;
	readonly router: DatacenterRouter;
	readonly connections: Servers;
	readonly clock: Clock;
	readonly logger: Logger;
}): Caller {
	const { datacenter, router, connections, clock, logger } = parts;
	/** The last logged failure of each server. A datacenter may be away for days, and is asked again and again. */
	const logged = new Map<string, string>();

	/** Repeats a read that waited while this agent replaced its connection: the server may be the only one of its datacenter. */
	async function repeated<Reply>(read: () => Promise<Reply>): Promise<Reply> {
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
			const beganMs = clock.monotonicMs();
			const untilMs = beganMs + tryMsMax;
			const ask = (address: string) => {
				const restMs = restOfWait(waitMs, clock.monotonicMs() - beganMs);
				return connections.call(address, method, withWait(argument, restMs), {
					timeoutMs: timeoutMsOf(restMs),
					signal,
				});
			};
			let failure: unknown;
			for (const address of router.route(datacenter)) {
				try {
					const reply = await (isRead ? repeated(() => ask(address)) : ask(address));
					logged.delete(address);
					return reply;
				} catch (error) {
					// The server answered with an error, or the caller cancelled: do not try another server.
					if (!isUnreachable(error)) throw error;
					router.failed(datacenter, address);
					const text = errorMessage(error);
					const level = logged.get(address) === text ? "debug" : "warn";
					logged.set(address, text);
					logger[level]("a server of another datacenter does not answer", {
						datacenter,
						server: address,
						method: method.name,
						error: text,
					});
					failure = error;
					if (!mayTryAgain(error, isRead) || clock.monotonicMs() >= untilMs) break;
				}
			}
			// The connection's own error code is not passed on, because it would tell the caller that this server cannot be reached.
			throw datacenterUnreachable(datacenter, errorMessage(failure), failure);
		},
	};
}
