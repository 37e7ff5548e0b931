import { type Activity, type Clock, idleTickMs, type Timer } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { leaderlessNote } from "../../protocol/api/timeline.ts";
import { createWriteOrigin, type Leadership } from "../endpoints/index.ts";
import { encodeCommand } from "../fsm/index.ts";
import type { StateStore } from "../state/index.ts";

/** An ordinary election or restart is shorter than this, and the agents report what has changed during it. */
const leaderlessMsMin = 10_000;
const intervalMs = 5_000;

export interface RecordLeaderDependencies {
	readonly node: string;
	readonly store: Pick<StateStore, "timeline" | "recordedLeader">;
	readonly propose: (command: Uint8Array) => Promise<unknown>;
	readonly leadership: Leadership;
	/** Whether another server is known to lead. */
	readonly isFollowing: () => boolean;
	readonly hasOtherServers: () => boolean;
	/** Whether the leader can be lost without an event at this server, which therefore must not sleep. */
	readonly dependsOnOthers: () => boolean;
	/** When this server last knew a leader before it started, in milliseconds since the Unix epoch. */
	readonly storedContactMs: number;
	readonly storeContact: (atMs: number) => Promise<void>;
	readonly clock: Clock;
	readonly activity: Activity;
	readonly logger: Logger;
}

/**
 * Adds an entry to the timeline when this server replaces another leader, or leads after a long time without one. No
 * failure can be recorded during such a time, so the entry says when it began. Returns a function that stops this.
 */
export function recordLeader(deps: RecordLeaderDependencies): () => Promise<void> {
	const { node, store, leadership, clock, activity, logger } = deps;
	const hasLeader = () => leadership.isLeader() || deps.isFollowing();
	let contactMs = deps.storedContactMs;
	/** How long this server may have known a leader after `contactMs`, because it has not looked since. */
	let sleepMs = 0;
	let isNewLeader = true;
	let isChecking = false;
	let isStopped = false;
	let timer: Timer | undefined;

	/** Returns the note for a long time without a leader that ends now, or an empty string. */
	function describeGap(): string {
		const isLongAgo = (ms: number) => clock.nowMs() - ms >= leaderlessMsMin + sleepMs;
		if (!isLongAgo(contactMs)) return "";

		// Other servers may have recorded changes while this one was away. An empty timeline has no state to interrupt.
		const newestMs = store.timeline({ limit: 1 }).value.changes[0]?.timeMs ?? clock.nowMs();
		return isLongAgo(newestMs) ? leaderlessNote(Math.max(contactMs, newestMs)) : "";
	}

	async function record(): Promise<void> {
		const note = describeGap();
		const hasReplaced = isNewLeader && deps.hasOtherServers() && node !== store.recordedLeader();
		if (note !== "" || hasReplaced) {
			const origin = createWriteOrigin({ datacenter: "", token: "", note }, clock);
			await deps.propose(encodeCommand({ kind: "leader", node, origin }));
		}
		isNewLeader = false;
	}

	/** The next check repeats a failed write, unless the timeline shows that it has taken effect. */
	async function check(): Promise<void> {
		if (isChecking || !hasLeader()) return;

		isChecking = true;
		try {
			if (leadership.isLeader()) await record();
			contactMs = clock.nowMs();
			sleepMs = intervalMs;
			await deps.storeContact(contactMs);
		} catch (error) {
			logger.debug("failed to record the leader", { error: errorMessage(error) });
		} finally {
			isChecking = false;
		}
	}

	async function checkAndReschedule(): Promise<void> {
		await check();
		if (isStopped) return;

		const hasWork = deps.dependsOnOthers();
		if (!hasWork && activity.isIdle) sleepMs = idleTickMs;
		timer = activity.afterTick(intervalMs, () => void checkAndReschedule(), { hasWork });
	}

	leadership.observe((isLeader) => {
		isNewLeader = isLeader;
		if (isLeader && !isStopped) void check();
	});
	void checkAndReschedule();

	return () => {
		isStopped = true;
		timer?.cancel();
		return check();
	};
}
