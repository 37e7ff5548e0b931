import type { Activity, Clock, Timer } from "../../lib/env/index.ts";
import { errorCode, errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import type { Leadership } from "../endpoints/index.ts";
import type { AgentMemberRecord } from "../local/index.ts";
import type { CatalogMembers } from "./catalog-members.ts";

/** How often to add servers that joined to the cluster, and remove those that left. */
const checkServersMs = 2_000;
/** How often to remove failed servers. */
const cleanUpMs = 10_000;
/**
 * How often to compare all members with the catalog. A new leader is assumed to know the whole pool after this time.
 */
const fullSyncMs = 60_000;

/** The additional duties of a leader whose log is replicated, whether with Raft or in etcd. */
export interface ReplicationDuties {
	/** Called when this server becomes the leader or stops leading. */
	leadershipChanged(isLeader: boolean): void;
	/** Called once when leadership begins. Fails if a write fails, and is then retried. */
	begin(): Promise<void>;
	/** Called when a member has left. The member is passed in because gossip may already have forgotten it. */
	left(member: AgentMemberRecord): void;
	/** Checks the servers: adds those that joined and removes those that left. */
	checkServers(): Promise<void>;
	/**
	 * Removes failed servers from the cluster. `knowsPool` means that this server has led for long enough to have seen
	 * the whole pool, so servers that are missing from gossip are removed too.
	 */
	cleanUp(knowsPool: boolean): Promise<void>;
}

/**
 * Does the leader's background work: it updates the catalog and Raft's configuration when members of the gossip pool
 * change.
 */
export interface LeaderDuties {
	/** Called when a member has changed or was removed from the pool. */
	changed(member: AgentMemberRecord): void;
	/**
	 * Called after a snapshot has been restored. The leader immediately registers the members that are missing from the
	 * snapshot, such as the servers. Nodes that are only in the snapshot have a minute to appear in the pool before they
	 * are removed.
	 */
	onRestored(): void;
	/** Resolves once this server has become the leader for the first time and the catalog matches the pool. */
	readonly firstSync: Promise<void>;
	close(): void;
}

export function startLeaderDuties(parts: {
	readonly leadership: Leadership;
	readonly members: () => readonly AgentMemberRecord[];
	/** Returns whether the leader updates this member's health in the catalog. */
	readonly isHealthManaged: (member: AgentMemberRecord) => boolean;
	readonly catalog: CatalogMembers;
	/** The duties that concern the other servers (Raft or etcd). Absent on a server that keeps its state in memory. */
	readonly raft?: ReplicationDuties | undefined;
	readonly dependsOnOthers: () => boolean;
	readonly clock: Clock;
	readonly activity: Activity;
	readonly logger: Logger;
}): LeaderDuties {
	const { leadership, members, isHealthManaged, catalog, raft, clock, activity, logger } = parts;
	const changedMembers = new Map<string, AgentMemberRecord>();
	/** The last registration error for each member, so that it is logged only once. */
	const lastErrors = new Map<string, string>();

	let timer: Timer | undefined;
	let isRunning = false;
	let isClosed = false;
	let isInitialized = false;
	let leaderSinceMs = 0;
	let cleanedUpAtMs = 0;
	let fullSyncAtMs = 0;

	let resolveFirstSync: () => void = () => {};
	const firstSync = new Promise<void>((resolve) => {
		resolveFirstSync = resolve;
	});

	function onLeadershipChanged(isLeader: boolean): void {
		isInitialized = false;
		changedMembers.clear();
		raft?.leadershipChanged(isLeader);
		if (!isLeader || isClosed) return;

		leaderSinceMs = clock.monotonicMs();
		cleanedUpAtMs = leaderSinceMs;
		fullSyncAtMs = leaderSinceMs;
		scheduleRun(0);
	}

	function scheduleRun(delayMs: number): void {
		timer?.cancel();
		timer = clock.after(delayMs, () => void run());
	}

	async function run(): Promise<void> {
		if (isRunning || isClosed || !leadership.isLeader()) return;

		isRunning = true;
		let failed = false;
		try {
			await runPass();
		} catch (error) {
			failed = true;
			// The failed pass may have lost changes, so the next one compares everything again.
			isInitialized = false;
			if (leadership.isLeader())
				logger.warn("the leader failed to update the catalog or the list of servers; trying again", {
					error: errorMessage(error),
				});
		}

		isRunning = false;
		if (isClosed || !leadership.isLeader()) return;

		if (failed) scheduleRun(checkServersMs);
		else if (changedMembers.size > 0) scheduleRun(0);
		else scheduleRegularRun();
	}

	function scheduleRegularRun(): void {
		const hasWork = !isInitialized || parts.dependsOnOthers();
		const dueInMs = fullSyncAtMs + fullSyncMs - clock.monotonicMs();
		timer?.cancel();
		timer = activity.afterTick(checkServersMs, () => void run(), { hasWork, dueInMs });
	}

	async function runPass(): Promise<void> {
		const nowMs = clock.monotonicMs();
		if (!isInitialized) {
			// Set the flag before the steps and not after them, so that a snapshot restore that resets it in the meantime
			// triggers another full comparison.
			isInitialized = true;
			await raft?.begin();
			await reconcileAll();
			await catalog.removeExpelled(members());
			resolveFirstSync();
		}

		for (const [name, member] of [...changedMembers]) {
			changedMembers.delete(name);
			await reconcile(member);
		}

		await raft?.checkServers();

		// Always clean up before a full sync. The cleanup records missing servers as lost, together with their services,
		// which the sync then removes from the catalog.
		const isFullSyncDue = nowMs - fullSyncAtMs >= fullSyncMs;
		if (isFullSyncDue || nowMs - cleanedUpAtMs >= cleanUpMs) {
			cleanedUpAtMs = nowMs;
			const knowsPool = nowMs - leaderSinceMs >= fullSyncMs;
			// Record a server's failure before its removal, so that the history does not show an orderly leave.
			for (const member of members())
				if (member.status === "failed" && member.tags["role"] === "consul") await reconcile(member);
			await raft?.cleanUp(knowsPool);
			await catalog.removeExpelled(members());
		}

		// Check again, because a snapshot restore in the meantime postpones the full sync.
		if (nowMs - fullSyncAtMs < fullSyncMs) return;
		fullSyncAtMs = nowMs;
		await reconcileAll();
		// This first runs after a minute of leadership. Before that, this server may not have seen the whole pool.
		await catalog.removeNonMembers(members());
	}

	async function reconcileAll(): Promise<void> {
		for (const member of members()) await reconcile(member);
	}

	async function reconcile(member: AgentMemberRecord): Promise<void> {
		if (!isHealthManaged(member)) return;
		try {
			await catalog.reconcile(member);
			lastErrors.delete(member.name);
		} catch (error) {
			// A name conflict between two agents is only logged, so that it does not keep the leader from its other duties.
			if (errorCode(error) !== "NODE_NAME_TAKEN") throw error;
			const text = errorMessage(error);
			if (lastErrors.get(member.name) !== text)
				logger.warn("an agent is missing from the catalog", { node: member.name, error: text });
			lastErrors.set(member.name, text);
		}
	}

	leadership.observe(onLeadershipChanged);
	if (leadership.isLeader()) onLeadershipChanged(true);

	return {
		firstSync,
		changed(member) {
			if (isClosed || !leadership.isLeader()) return;
			if (member.status === "left") raft?.left(member);
			changedMembers.set(member.name, member);
			if (!isRunning) scheduleRun(0);
		},
		onRestored() {
			fullSyncAtMs = clock.monotonicMs();
			isInitialized = false;
			if (!isClosed && !isRunning && leadership.isLeader()) scheduleRun(0);
		},
		close() {
			isClosed = true;
			timer?.cancel();
		},
	};
}
