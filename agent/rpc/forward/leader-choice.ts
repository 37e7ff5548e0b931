import type { Clock } from "../../../lib/env/index.ts";
import { errorMessage } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import { methods } from "../wire/methods.ts";
import type { Servers } from "./servers.ts";

/**
 * How often a client asks a server who the leader is, as long as it is making calls for the leader. An idle client does
 * not ask.
 */
const askEachMs = 5_000;
const askTimeoutMs = 5_000;

/** Tracks the leader, so that calls that only it can handle do not have to be forwarded by another server. */
export interface LeaderChoice {
	/**
	 * Returns the leader's `host:port`, or undefined if it is unknown or did not respond to a ping. In that case, any
	 * server is used.
	 */
	current(): string | undefined;
	/** Called when the tracked server did not respond or is no longer the leader. */
	failed(): void;
}

/** Creates a tracker. Its result may be out of date, which is harmless because a previous leader forwards the calls. */
export function createLeaderChoice(parts: {
	readonly datacenter: string;
	readonly connections: Servers;
	readonly clock: Clock;
	readonly logger: Logger;
	/** Returns the `host:port` of each available server. */
	readonly servers: () => readonly string[];
}): LeaderChoice {
	const { datacenter, connections, clock, logger, servers } = parts;
	let leader: string | undefined;
	let isAsking = false;
	let askAtMs = 0;

	async function ask(server: string): Promise<void> {
		isAsking = true;
		askAtMs = clock.monotonicMs() + askEachMs;

		try {
			const question = { ...methods.leader.argument.zero, Datacenter: datacenter };
			const told = await connections.call(server, methods.leader, question, { timeoutMs: askTimeoutMs });
			leader = servers().includes(told) ? await reachable(told) : undefined;
		} catch (error) {
			leader = undefined;
			logger.debug("failed to look up the leader", { server, error: errorMessage(error) });
		}

		isAsking = false;
	}

	/** Pings a new leader first, so that no call waits for a connection that cannot be opened. */
	async function reachable(server: string): Promise<string> {
		if (server !== leader) await connections.call(server, methods.ping, {}, { timeoutMs: askTimeoutMs });
		return server;
	}

	return {
		current() {
			const [first] = servers();
			if (!isAsking && first !== undefined && clock.monotonicMs() >= askAtMs) void ask(first);
			return leader;
		},
		failed() {
			leader = undefined;
		},
	};
}
