import type { Clock } from "../../../lib/env/index.ts";
import { errorMessage } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import type { Configuration, Peer } from "../../raft/index.ts";
import type { RecoveryReport } from "../../rpc/index.ts";

/** A server is asked at most once in this time, because Raft calls to it can fail many times per second. */
const askPauseMs = 1_000;

/**
 * Keeps the servers that a recovery has given up apart from those that have continued. Their logs differ in the number
 * of recoveries, so neither names nor addresses matter, and a server without a log is never affected.
 */
export interface RecoveryGuard {
	/** Asks all other voters whether the cluster was recovered without this server. Never fails. */
	askVoters(): Promise<void>;
	/** Asks one server the same, if it is a voter. */
	askIfVoter(id: string): void;
	/**
	 * Returns whether this server may accept Raft calls from another. After a recovery, a caller outside the
	 * configuration may have been given up, or may have joined while this server was behind. It is refused until it has
	 * reported that its log includes the recovery.
	 */
	acceptsCallsFrom(server: Peer): boolean;
	/** Returns whether a server's log includes this cluster's last recovery. Fails if the server does not reply. */
	sharesRecoveries(server: Peer): Promise<boolean>;
}

export function createRecoveryGuard(parts: {
	readonly selfId: string;
	/** Returns this server's Raft configuration, which has no servers if the log is empty or has stopped. */
	readonly configuration: () => Configuration;
	/** Returns a server's report, or undefined if it is too old to have one. Fails if it does not reply. */
	readonly fetchReport: (server: Peer) => Promise<RecoveryReport | undefined>;
	/** Called with the voter that has continued without this server. */
	readonly onGivenUp: (by: Peer) => void;
	readonly clock: Clock;
	readonly logger: Logger;
}): RecoveryGuard {
	const { selfId, configuration, clock, logger } = parts;
	const ownCount = () => configuration().recoveryCount ?? 0;
	const otherVoters = () => configuration().servers.filter(({ id, voter }) => voter && id !== selfId);
	/** The servers that are being asked, or were asked a moment ago. */
	const askedIds = new Set<string>();
	/** The callers outside the configuration whose logs include the recovery. */
	const acceptedIds = new Set<string>();

	/** Ignores the report of any other server that now runs at the address. */
	async function fetchReport(server: Peer): Promise<RecoveryReport | undefined> {
		const report = await parts.fetchReport(server);
		return report?.id === server.id ? report : undefined;
	}

	async function ask(server: Peer): Promise<void> {
		if (askedIds.has(server.id)) return;
		askedIds.add(server.id);

		try {
			const report = await fetchReport(server);
			if (report !== undefined) handleReport(server, report);
		} catch (error) {
			logger.debug("failed to ask a server about recoveries", { server: server.address, error: errorMessage(error) });
		}
		clock.after(askPauseMs, () => askedIds.delete(server.id));
	}

	function handleReport(server: Peer, { recoveryCount, listsCaller }: RecoveryReport): void {
		const isVoter = otherVoters().some(({ id }) => id === server.id);
		if (isVoter && recoveryCount > ownCount() && !listsCaller) parts.onGivenUp(server);
		else if (ownCount() > 0 && recoveryCount >= ownCount()) acceptedIds.add(server.id);
	}

	return {
		askVoters: async () => void (await Promise.all(otherVoters().map(ask))),
		askIfVoter(id) {
			const voter = otherVoters().find((each) => each.id === id);
			if (voter !== undefined) void ask(voter);
		},
		acceptsCallsFrom(server) {
			const isConfigured = configuration().servers.some(({ id }) => id === server.id);
			if (ownCount() === 0 || isConfigured || acceptedIds.has(server.id)) return true;

			void ask(server);
			return false;
		},
		sharesRecoveries: async (server) =>
			ownCount() === 0 || ((await fetchReport(server))?.recoveryCount ?? 0) >= ownCount(),
	};
}
