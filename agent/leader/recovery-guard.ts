import type { Clock } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { countRecoveries, type Peer, type Server } from "../raft/index.ts";
import type { RecoveryReport } from "../rpc/index.ts";

/** A server is asked at most once in this time, because Raft calls to it can fail many times per second. */
const askPauseMs = 1_000;

/**
 * Keeps the servers that a recovery has given up apart from those that have continued. Their terms differ in the number
 * of recoveries, so neither names nor addresses matter, and a server without a log is never affected.
 */
export interface RecoveryGuard {
	/** Asks all other voters whether the cluster was recovered without this server. Never fails. */
	askVoters(): Promise<void>;
	/** Asks one server the same, if it is a voter. */
	askIfVoter(id: string): void;
	/**
	 * Returns whether this server's cluster was recovered without another server, which is in the given term. Such a
	 * server must get no Raft reply, because it would adopt the current term, and then pass for a member.
	 */
	hasGivenUp(id: string, term: number): boolean;
}

export function createRecoveryGuard(parts: {
	readonly selfId: string;
	/** Returns the servers in this server's Raft configuration; none if the log is empty or has stopped. */
	readonly servers: () => readonly Server[];
	readonly term: () => number;
	/** Returns a server's report. Fails if it does not reply, or if it is Consul. */
	readonly fetchReport: (server: Peer) => Promise<RecoveryReport>;
	/** Called with the voter that has continued without this server. */
	readonly onGivenUp: (by: Peer) => void;
	readonly clock: Clock;
	readonly logger: Logger;
}): RecoveryGuard {
	const { selfId, servers, fetchReport, onGivenUp, clock, logger } = parts;
	const ownCount = () => countRecoveries(parts.term());
	const otherVoters = () => servers().filter(({ id, voter }) => voter && id !== selfId);
	/** The servers that are being asked, or were asked a moment ago. */
	const askedIds = new Set<string>();

	async function ask(voter: Peer): Promise<void> {
		if (askedIds.has(voter.id)) return;
		askedIds.add(voter.id);

		try {
			const report = await fetchReport(voter);
			// Another server may now run at the address, and the voter may have been removed in the meantime.
			const isFromVoter = report.id === voter.id && otherVoters().some(({ id }) => id === voter.id);
			if (isFromVoter && report.recoveryCount > ownCount() && !report.listsCaller) onGivenUp(voter);
		} catch (error) {
			logger.debug("failed to ask a server about recoveries", { server: voter.address, error: errorMessage(error) });
		}
		clock.after(askPauseMs, () => askedIds.delete(voter.id));
	}

	return {
		askVoters: async () => void (await Promise.all(otherVoters().map(ask))),
		askIfVoter(id) {
			const voter = otherVoters().find((each) => each.id === id);
			if (voter !== undefined) void ask(voter);
		},
		hasGivenUp: (id, term) => countRecoveries(term) < ownCount() && !servers().some((each) => each.id === id),
	};
}
