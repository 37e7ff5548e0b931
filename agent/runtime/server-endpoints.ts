import type { Activity, Clock, Random } from "../../lib/env/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import { type Logger, silentLogger } from "../../lib/log/index.ts";
import {
	type AgentPool,
	agentsEndpoints,
	CommitTimes,
	catalogEndpoints,
	changesMark,
	coordinateEndpoints,
	createBlockingQueries,
	createLockDelays,
	type EventAudience,
	eventEndpoints,
	healthEndpoints,
	internalEndpoints,
	KvSecrets,
	kvEndpoints,
	operatorEndpoints,
	queryEndpoints,
	sessionEndpoints,
	timelineEndpoints,
	toolEndpoints,
	txnEndpoints,
} from "../datacenter/index.ts";
import {
	type AclEndpoints,
	createSelections,
	createSingleDatacenter,
	type Datacenters,
	datacenterUnknown,
	type Endpoints,
	type Leadership,
	noProtection,
	type OperatorEndpoints,
	type Protection,
	type ReadOptions,
	requireLeadership,
	type Server,
	type ServerPool,
	type UserEvent,
	type WriteOptions,
} from "../endpoints/index.ts";
import {
	caEndpoints,
	type EnrollmentSettings,
	enrollmentEndpoints,
	serverValueKeys,
} from "../enrollment/server/index.ts";
import { type Command, type CommandResult, encodeCommand, type StateQuota } from "../fsm/index.ts";
import type { WriteTimer } from "../metrics/index.ts";
import { entrySizeBytesMax, type LogState, paced, type ReplicatedLog } from "../raft/index.ts";
import { type AclSettings, aclEndpoints } from "../security/authorization/index.ts";
import { snapshotEndpoints } from "../snapshot/index.ts";
import type { StateStore } from "../state/index.ts";
import { WriteGate } from "./write-gate.ts";

interface ServerEndpointsOptions {
	readonly store: StateStore;
	readonly log: ReplicatedLog<CommandResult>;
	readonly clock: Clock;
	/** Must be notified of each change of the store. Without it, the chores never sleep. */
	readonly activity?: Activity;
	/** Returns whether this server's clock has been compared with the other servers' clocks (default: true). */
	readonly isClockCompared?: () => boolean;
	readonly random: Random;
	readonly datacenter: string;
	/** The DNS domain (default: `consul`). */
	readonly domain?: string;
	/** Absent if this is the only datacenter. */
	readonly datacenters?: Datacenters;
	/** Returns `host:port` of the leader's server port, or an empty string if the datacenter has no leader. */
	readonly leaderAddress: () => string;
	/** Returns `host:port` of every server. */
	readonly peerAddresses: () => readonly string[];
	/** Absent on a standalone server, which is always the leader. */
	readonly leadership?: Leadership;
	/** Aborted when the server closes. */
	readonly closed?: AbortSignal;
	/** The agent that user event filters are matched against. Defaults to an agent with no name and no services. */
	readonly eventAudience?: EventAudience;
	/** Sends a user event that was fired here to the other agents; absent without gossip. */
	readonly sendEvent?: (event: UserEvent) => void;
	/** Forwards a user event that is addressed to another datacenter. */
	readonly sendEventElsewhere?: (event: UserEvent, options: WriteOptions) => Promise<void>;
	/** If absent, the operator endpoints are not created. */
	readonly serverPool?: ServerPool;
	/** The other agents in the datacenter. If absent, actions for other nodes are rejected. */
	readonly agents?: AgentPool;
	/** Lists or changes the gossip keys; absent without gossip. */
	readonly keyring?: NonNullable<OperatorEndpoints["keyring"]>;
	/** Logs errors that cannot be reported to a client. If absent, they are dropped. */
	readonly logger?: Logger;
	/** Absent while ACLs are off. */
	readonly acl?: AclSettings;
	/**
	 * Called once with a function that creates the ACL endpoints, so that a server that starts with ACLs off can turn
	 * them on later.
	 */
	readonly exposeAclOpener?: (open: (settings: AclSettings) => AclEndpoints) => void;
	/** Returns the settings for admitting new agents, or undefined if the cluster does not have its own CA. */
	readonly enrollment?: () => EnrollmentSettings | undefined;
	/** The minimum session TTL. The default is in `session.ts`. */
	readonly sessionTtlMinMs?: number;
	/** The maximum number of blocking queries that may wait at the same time. The default is in `blocking-query.ts`. */
	readonly waitersMax?: number;
	/** Keeps a service's last healthy instances in query results when most of its instances fail. Off if absent. */
	readonly protection?: Protection;
	/** Rejects writes that would exceed the state's quota. If absent, all writes are accepted. */
	readonly quota?: StateQuota | undefined;
	/** Whether a restore also replaces the registrations of living agents, as in Consul. */
	readonly compat?: boolean;
	readonly timeWrite?: WriteTimer;
	/** Called once with a function that counts the waiting blocking queries, for use in a metric. */
	readonly exposeWaitingCount?: (waiting: () => number) => void;
}

const emptyAudience: EventAudience = { node: "", services: () => [] };

/**
 * The age that a restarted server adds if it does not know how long it was down. It is above any `max_stale` that asks
 * for current data, and below the default for DNS, which prefers an old answer to none.
 */
const unknownAgeMs = 30 * 86_400_000;

/** Creates the endpoints that read from this server's state and write through its log. */
export function createServerEndpoints(options: ServerEndpointsOptions): Endpoints {
	const { store, log, quota, datacenter, datacenters = createSingleDatacenter(options.datacenter, "") } = options;
	const blocking = createBlockingQueries(options);
	options.exposeWaitingCount?.(blocking.waiting);
	const lockDelays = createLockDelays(options.clock);
	const commits = new CommitTimes();

	const keys = serverValueKeys(store, () => options.enrollment?.());
	const secrets = new KvSecrets({
		store,
		keys,
		pool: options.serverPool,
		random: options.random,
		clock: options.clock,
	});

	const propose = (command: Command) => log.propose(encodeCommand(command));

	const apply: Server["apply"] = async (writeOptions, requested) => {
		requireDatacenter(writeOptions, datacenter);
		if (quota !== undefined || requested.kind === "kv") requireCompleteState(options);
		const command = secrets.seal(requested);

		const startedMs = options.clock.monotonicMs();
		const { index, result } = await (quota === undefined ? propose(command) : quota.admit(command, propose));
		const elapsedMs = options.clock.monotonicMs() - startedMs;

		options.timeWrite?.(command.kind, elapsedMs);
		// Remember when catalog changes were committed, so that their propagation to the tools can be traced.
		if (command.kind === "register" || command.kind === "deregister") {
			const endMs = options.clock.nowMs();
			commits.add(index, endMs - elapsedMs, endMs);
		}

		if (!result.ok) throw result.error;
		return { index, result };
	};

	const gate = new WriteGate();
	const server: Server = {
		clock: options.clock,
		store,
		selections: createSelections(),
		protection: options.protection ?? noProtection,
		entryBytesMax: log.entryBytesMax ?? entrySizeBytesMax,
		async read(readOptions, query) {
			requireDatacenter(readOptions, datacenter);
			const confirmation = requireConsistency(readOptions, options);
			if (confirmation !== undefined) await confirmation;

			const result = blocking.run(query, readOptions);
			const { index, value } = result instanceof Promise ? await result : result;
			const state = log.state();
			return { index, value, knownLeader: state.knownLeader, lastContactMs: stateAgeMs(state) };
		},

		async write(writeOptions, command) {
			return (await server.apply(writeOptions, command)).result.value;
		},

		// A change of a mark runs alone, so that no concurrent write of that key enters the log with its plain value.
		apply: (writeOptions, command) =>
			gate[changesMark(command) ? "alone" : "shared"](() => apply(writeOptions, command)),
		alone: (action) => gate.alone(() => action({ ...server, apply })),

		// Checks that this server is the leader of the requested datacenter, for requests that do not read the state.
		async admit(request) {
			requireDatacenter(request, datacenter);
			await requireConsistency({ consistency: "default", ...request }, options);
		},
	};

	const { clock, random, logger = silentLogger } = options;
	let acl: AclEndpoints | undefined;
	const openAcl = (settings: AclSettings) => {
		acl = aclEndpoints(server, {
			settings,
			datacenter,
			clock,
			activity: options.activity,
			random,
			logger,
			isClockCompared: options.isClockCompared ?? (() => true),
			leadership: options.leadership,
			closed: options.closed,
		});
		return acl;
	};

	if (options.acl !== undefined) openAcl(options.acl);
	options.exposeAclOpener?.(openAcl);

	// These are getters because both values can appear after startup, when a running cluster is secured.
	const enrollment = {
		get settings() {
			return options.enrollment?.();
		},
		get acl() {
			return acl;
		},
	};

	return {
		catalog: catalogEndpoints(server, { datacenters, clock }),
		health: healthEndpoints(server),
		kv: kvEndpoints(server, { ...options, lockDelays, secrets }),
		session: sessionEndpoints(server, { ...options, lockDelays, logger }),
		txn: txnEndpoints(server, { ...options, lockDelays, secrets }),
		query: queryEndpoints(server, { random, datacenter, datacenters, logger }),
		coordinate: coordinateEndpoints(server, { clock, logger, datacenters }),
		event: eventEndpoints({
			clock,
			random,
			audience: options.eventAudience ?? emptyAudience,
			send: options.sendEvent,
			datacenter,
			sendElsewhere: options.sendEventElsewhere,
		}),
		snapshot: snapshotEndpoints(server, {
			log: withinQuota(log, quota),
			pool: options.serverPool,
			clock,
			logger,
			compat: options.compat === true,
		}),
		internal: internalEndpoints(server),
		agents: agentsEndpoints(server, { clock, random, pool: options.agents }),
		timeline: timelineEndpoints(server),
		tools: toolEndpoints(server, {
			clock,
			commits,
			datacenter,
			localNode: () => options.eventAudience?.node ?? "",
		}),
		enrollment: enrollmentEndpoints(
			server,
			Object.assign(enrollment, {
				pool: options.serverPool,
				datacenter,
				clock,
				random,
				logger,
				leadership: options.leadership,
			}),
		),
		authority: caEndpoints(server, {
			clock,
			random,
			datacenter,
			domain: options.domain ?? "consul",
			enrollment: () => options.enrollment?.(),
		}),
		...(acl === undefined ? {} : { acl }),
		...(options.serverPool === undefined
			? {}
			: { operator: operatorEndpoints(server, options.serverPool, options.keyring) }),
		status: {
			async leader(requested = "") {
				requireDatacenter({ datacenter: requested }, datacenter);
				return options.leaderAddress();
			},
			async peers(requested = "") {
				requireDatacenter({ datacenter: requested }, datacenter);
				return options.peerAddresses();
			},
		},
	};
}

/** Returns how outdated the state may be. Clients compare this value with their `max_stale`. */
function stateAgeMs({ lastContactMs, isOutdated = false, downtimeMs = unknownAgeMs }: LogState): number {
	return isOutdated ? downtimeMs + lastContactMs : lastContactMs;
}

/** Wraps a log so that it rejects snapshots that exceed the quota, because restoring one would stop every server. */
function withinQuota(log: ReplicatedLog<CommandResult>, quota: StateQuota | undefined): ReplicatedLog<CommandResult> {
	if (quota === undefined) return log;

	return {
		start: () => log.start(),
		propose: (command) => log.propose(command),
		verifyLeader: () => log.verifyLeader(),
		barrier: () => log.barrier(),
		state: () => log.state(),
		close: () => log.close(),
		async restore(snapshot) {
			await quota.admitSnapshot(paced(snapshot.pieces, snapshot.yieldToEventLoop));
			return log.restore(snapshot);
		},
	};
}

/**
 * Rejects requests for other datacenters. Such requests are normally forwarded before they get here
 * (`forward/route-datacenters.ts`).
 */
function requireDatacenter({ datacenter }: Pick<WriteOptions, "datacenter">, ownDatacenter: string): void {
	if (datacenter !== "" && datacenter !== ownDatacenter) throw datacenterUnknown(datacenter);
}

/**
 * Throws if this server cannot provide the requested consistency. `stale` needs no leader, `default` requires this
 * server to be the leader, and `consistent` also requires a quorum to confirm that. Returns a promise only if the
 * caller must wait for the confirmation.
 */
function requireConsistency(
	{ consistency }: Pick<ReadOptions, "consistency">,
	{ log, leadership }: Pick<ServerEndpointsOptions, "log" | "leadership">,
): Promise<void> | undefined {
	if (consistency === "stale") return undefined;

	const { knownLeader, isLeaseOver = false } = log.state();
	if (!knownLeader) {
		throw new DiscoError("NO_LEADER", "the cluster has no leader at the moment; try again, or read with ?stale", {
			retryable: true,
		});
	}

	requireLeadership(leadership);
	return consistency === "consistent" || isLeaseOver ? log.verifyLeader() : undefined;
}

/**
 * Throws unless this server is an established leader. The quota check needs the size of the state, and a KV write needs
 * to know whether its key is a secret. A new leader knows these only after it has applied its predecessor's entries. If
 * the log has stopped or failed, this does not throw, so that the write fails with the log's more specific error.
 */
function requireCompleteState({ log, leadership }: Pick<ServerEndpointsOptions, "log" | "leadership">): void {
	if (leadership?.isLeader() !== false) return;

	const { role } = log.state();
	if (role !== "stopped" && role !== "failed") requireLeadership(leadership);
}
