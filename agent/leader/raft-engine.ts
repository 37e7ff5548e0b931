import type { Clock, Connection, Disk, Network, Random } from "../../lib/env/index.ts";
import { DiscoError, errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { ClusterConfig } from "../config/index.ts";
import type { Leadership } from "../endpoints/index.ts";
import { type CommandResult, createStateMachine } from "../fsm/index.ts";
import { countRecoveries, type Peer, RaftLog, StreamTransport, serveRaftStream, type Timings } from "../raft/index.ts";
import type { RecoveryReport } from "../rpc/index.ts";
import { StateStore } from "../state/index.ts";

/** A server's state and the log that it replicates with other servers. */
export interface RaftEngine {
	readonly store: StateStore;
	readonly log: RaftLog<CommandResult>;
	readonly leadership: Leadership;
	/** The longest time between two heartbeats, in milliseconds. */
	readonly heartbeatPauseMs: number;
	/** Handles Raft calls on a connection whose first byte has already been read. Resolves when the connection closes. */
	serve(connection: Connection): Promise<void>;
	/**
	 * Sets the function that filters calls from other servers. It returns the reason for rejecting a call, or undefined
	 * to accept it. Until it is set, all calls are rejected.
	 */
	setCallFilter(reason: (from: Peer, term: number) => string | undefined): void;
	/**
	 * Sets the function that returns a server's current address. Until it is set, the addresses in the Raft configuration
	 * are used. Those are outdated if servers were restarted at different addresses, and only a leader can update them,
	 * so an election needs the current addresses.
	 */
	setAddressResolver(resolveAddress: (server: Peer) => string): void;
	/** Makes vote requests from other servers wait until the promise has resolved. */
	delayVotes(until: Promise<void>): void;
	/** Sets the function that is called whenever a Raft call to a server has failed. */
	onCallFailed(listener: (server: Peer) => void): void;
	/** Returns this server's report for the server with this ID. Fails unless the log is running. */
	reportRecoveries(callerId: string): RecoveryReport;
	/** Returns the IDs of the servers in Raft's configuration. Empty while the log is not running. */
	serverIds(): readonly string[];
	/** Closes the connections to other servers. The log has to be closed separately. */
	close(): void;
}

/** Returns Consul's timings, scaled by the configured multiplier. */
function scaledTimings({ raftMultiplier }: ClusterConfig): Timings {
	return {
		heartbeatTimeoutMs: 1_000 * raftMultiplier,
		electionTimeoutMs: 1_000 * raftMultiplier,
		leaderLeaseTimeoutMs: 500 * raftMultiplier,
		commitTimeoutMs: 50,
		callTimeoutMs: 10_000,
	};
}

/**
 * How long a successful check of a calling server is cached. The check searches the member list, which is too slow for
 * the thousands of calls per second that a leader makes.
 */
const callerCacheMs = 1_000;

/** Creates the engine. `log.start()` starts it. */
export function createRaftEngine(parts: {
	readonly self: Peer;
	readonly config: ClusterConfig;
	/** The log's directory, which no other code uses. */
	readonly dir: string;
	/**
	 * Limits the size of the entries collected before a snapshot, and of those kept after it. If absent, the log's
	 * defaults apply.
	 */
	readonly logBytes?: number;
	readonly clock: Clock;
	readonly random: Random;
	readonly disk: Disk;
	readonly network: Network;
	readonly logger: Logger;
	/** Called when the log has stopped, because a newer version wrote data that this one cannot read. */
	readonly onNewerData: () => void;
	/**
	 * Schedules a function to run after other pending work. The store uses it to wake blocking queries in small groups,
	 * so that they do not block the event loop.
	 */
	readonly wakeSlices: (slice: () => void) => void;
	/** Returns the SHA-256 of a token's secret. */
	readonly hashSecret: (secret: string) => string;
}): RaftEngine {
	const { self, config, dir, clock, random, disk, network, logger } = parts;
	const store = new StateStore({ wakeSlices: parts.wakeSlices, hashSecret: parts.hashSecret });

	let resolveAddress = ({ address }: Peer) => address;
	const transport = new StreamTransport({ network, clock, addressOf: (server) => resolveAddress(server) });

	const { snapshotAfterEntries, trailingEntries } = config;
	const observers: ((hasLeadership: boolean) => void)[] = [];
	const timings = scaledTimings(config);
	let hasLeadership = false;
	/** The reason that was last logged for each address, so that it is not repeated. */
	const loggedReasons = new Map<string, string>();
	let findRejectionReason: (from: Peer, term: number) => string | undefined = () => "this server is still starting";
	let votesAllowed = Promise.resolve();
	let onCallFailed: (server: Peer) => void = () => undefined;

	const log = new RaftLog<CommandResult>({
		self,
		clock,
		disk,
		dir,
		random,
		machine: createStateMachine(store),
		transport: {
			call(call, state) {
				const response = transport.call(call, state);
				response.catch(() => onCallFailed(call.to));
				return response;
			},
		},
		timings,
		snapshotAfterEntries,
		trailingEntries,
		...(parts.logBytes === undefined ? {} : { snapshotAfterBytes: parts.logBytes, trailingBytes: parts.logBytes }),
		onFailed: (error) => {
			const isNewer = error.code === "DATA_NEWER";
			const text = isNewer
				? "this version of disco cannot read data written by a newer version; stopping"
				: "failed to write the log; this server no longer accepts writes";
			logger.error(text, { error: error.message });
			if (isNewer) parts.onNewerData();
		},
		onDiskFull: (isFull) => {
			if (isFull)
				logger.error("no space left on the disk; this server will accept writes again as soon as there is space", {
					dir,
				});
			else logger.info("there is space on the disk again", { dir });
		},
		onRepaired: (text) => logger.error(text),
		onReplayUndone: (lastIndex) =>
			logger.error(
				"discarding committed writes that the leader does not have, because the cluster was recovered without this server or started from older data",
				{ "last-entry": lastIndex },
			),
		onUnexpectedError: (step, error) => logger.error(`failed to ${step}; trying again`, { error: errorMessage(error) }),
		onSnapshotFailed: (error) => logger.warn("failed to take a snapshot", { error: errorMessage(error) }),
		onProgress: ({ stage, entryCount, totalCount }) =>
			logger.info(`recovering the log: entries ${stage}`, {
				entries: entryCount,
				...(totalCount === undefined ? {} : { of: totalCount }),
			}),
		onElected: (term) => logger.info("won the election", { term }),
		onLeading: (isLeader) => {
			hasLeadership = isLeader;
			logger.info(isLeader ? "this server is now the leader" : "this server is no longer the leader");
			for (const observer of observers) observer(isLeader);
		},
	});

	return {
		store,
		log,
		heartbeatPauseMs: timings.heartbeatTimeoutMs / 5,
		leadership: { isLeader: () => hasLeadership, observe: (observer) => void observers.push(observer) },
		serve: (connection) => {
			let admitted = { id: "", untilMs: 0 };
			return serveRaftStream(connection, {
				self,
				handle: async (request, state) => {
					if (request.kind === "vote") await votesAllowed;

					const { id, address } = request.from;
					const nowMs = clock.monotonicMs();
					if (id === admitted.id && nowMs < admitted.untilMs) return log.handle(request, state);

					const why = findRejectionReason(request.from, "term" in request ? request.term : log.state().term);
					if (why === undefined) {
						admitted = { id, untilMs: nowMs + callerCacheMs };
						return log.handle(request, state);
					}

					if (loggedReasons.get(address) !== why)
						logger.info("refusing Raft calls from another server", { from: address, why });
					loggedReasons.set(address, why);
					throw new DiscoError("PEER_REFUSED", `this server refuses Raft calls from ${address}: ${why}`);
				},
			});
		},
		setCallFilter: (reason) => {
			findRejectionReason = reason;
		},
		setAddressResolver: (locate) => {
			resolveAddress = locate;
		},
		delayVotes: (until) => {
			votesAllowed = until;
		},
		onCallFailed: (listener) => {
			onCallFailed = listener;
		},
		reportRecoveries(callerId) {
			const listsCaller = log.cluster().configuration.servers.some(({ id }) => id === callerId);
			return { id: self.id, recoveryCount: countRecoveries(log.state().term), listsCaller };
		},
		serverIds: () =>
			["stopped", "failed"].includes(log.state().role) ? [] : log.cluster().configuration.servers.map(({ id }) => id),
		close: () => transport.close(),
	};
}
