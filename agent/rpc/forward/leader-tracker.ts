import type { Clock } from "../../../lib/env/index.ts";
import { errorMessage } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import { methods } from "../wire/methods.ts";
import type { ServerConnections } from "./servers.ts";

/**
 * How often a client queries a server for the leader's address. Lookups happen only when calls for the leader are made,
 * so an idle client sends none.
 */
const lookupIntervalMs = 5_000;
const lookupTimeoutMs = 5_000;

/** Tracks the leader, so that calls that only it can handle do not have to be forwarded by another server. */
export interface LeaderTracker {
	/**
	 * Returns the leader's `host:port`, or undefined if it is unknown or did not respond to a ping. The caller then uses
	 * any server. Also starts a lookup in the background if one is due.
	 */
	current(): string | undefined;
	/** Called when the tracked server did not respond or is no longer the leader. */
	markFailed(): void;
}

/** Creates a tracker. Its result may be out of date, which is harmless because a previous leader forwards the calls. */
export function createLeaderTracker(deps: {
	readonly datacenter: string;
	readonly connections: ServerConnections;
	readonly clock: Clock;
	readonly logger: Logger;
	/** Returns the `host:port` of each available server. */
	readonly servers: () => readonly string[];
}): LeaderTracker {
	const { datacenter, connections, clock, logger, servers } = deps;
	let leader: string | undefined;
	let isLookingUp = false;
	let nextLookupAtMs = 0;

	async function lookUpLeader(server: string): Promise<void> {
		isLookingUp = true;
		nextLookupAtMs = clock.monotonicMs() + lookupIntervalMs;

		try {
			const argument = { ...methods.leader.argument.zero, Datacenter: datacenter };
			const reported = await connections.call(server, methods.leader, argument, { timeoutMs: lookupTimeoutMs });
			leader = servers().includes(reported) ? await confirmReachable(reported) : undefined;
		} catch (error) {
			leader = undefined;
			logger.debug("failed to look up the leader", { server, error: errorMessage(error) });
		}

		isLookingUp = false;
	}

	/** Pings a new leader first, so that no call waits for a connection that cannot be opened. */
	async function confirmReachable(server: string): Promise<string> {
		if (server !== leader) await connections.call(server, methods.ping, {}, { timeoutMs: lookupTimeoutMs });
		return server;
	}

	return {
		current() {
			const [first] = servers();
			if (!isLookingUp && first !== undefined && clock.monotonicMs() >= nextLookupAtMs) void lookUpLeader(first);
			return leader;
		},
		markFailed() {
			leader = undefined;
		},
	};
}
