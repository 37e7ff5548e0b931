import type { Clock, Timer } from "../../../lib/env/index.ts";
import { errorMessage } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";
import {
	aliveServersByIncarnation,
	describeIncarnation,
	type TaggedMember,
} from "../../../protocol/api/incarnation.ts";

/**
 * A client agent switches to a newer incarnation only after all servers of its own have been gone for this long. The
 * delay is needed because gossip reports changes to members one by one.
 */
const absentMs = 2_000;
/**
 * A newer incarnation that runs alongside the agent's own for this long is treated as a copy of the cluster, not as its
 * replacement. Gossip detects failed servers much sooner, so the agent's own servers are really still running.
 */
const copyAfterMs = 120_000;
/** Interval at which the error about two incarnations is logged again. */
const reportMs = 600_000;
/**
 * Delay between a change in the pool and the next check. It is also the polling interval while another incarnation is
 * present.
 */
const checkDelayMs = 500;
/** Maximum number of copies that an agent remembers. */
const copiesMax = 16;

/** The part of an identity that determines which servers the agent uses. */
export interface IncarnationChoice {
	/** The incarnation that the agent belongs to (default: 0). */
	readonly incarnation?: number;
	/** Newer incarnations that a client agent never switches to, because they have run alongside its own. */
	readonly copies?: readonly number[];
}

export interface IncarnationFollower {
	/** Call this when a server in the pool has changed. */
	changed(): void;
	close(): void;
}

/**
 * Keeps an agent attached to the right incarnation of its cluster. Restoring a backup creates a new incarnation with a
 * higher number, so the gossip pool can contain servers with different data.
 *
 * A client agent switches to a newer incarnation once all servers of its own are gone. It never switches back, so that
 * its writes are not split between two clusters. Servers never switch. Any agent logs an error while it sees servers of
 * another incarnation.
 */
export function followIncarnations(
	start: IncarnationChoice,
	deps: {
		readonly isServer: boolean;
		readonly members: () => readonly TaggedMember[];
		/** Stores the new choice, and then applies it to the agent. */
		readonly persist: (choice: Required<IncarnationChoice>) => Promise<void>;
		readonly clock: Clock;
		readonly logger: Logger;
	},
): IncarnationFollower {
	const { isServer, members, persist, clock, logger } = deps;
	let current: Required<IncarnationChoice> = { incarnation: start.incarnation ?? 0, copies: start.copies ?? [] };
	/**
	 * For each other incarnation, the time since which it has been running. The times restart whenever the agent's own
	 * incarnation appears or disappears.
	 */
	let aliveSinceMs = new Map<number, number>();
	let hadOwnServers = true;
	let lastReport = { names: "", atMs: 0 };
	let timer: Timer | undefined;
	let isChecking = false;
	let hasChanged = false;
	let isClosed = false;

	/** Checks the pool and acts on other incarnations. Returns whether any of their servers are alive. */
	async function check(): Promise<boolean> {
		const nowMs = clock.monotonicMs();
		const alive = aliveServersByIncarnation(members());
		const hasOwnServers = alive.has(current.incarnation);
		const others = [...alive.keys()].filter((each) => each !== current.incarnation);

		const sinceMs = (incarnation: number) =>
			(hasOwnServers === hadOwnServers ? aliveSinceMs.get(incarnation) : undefined) ?? nowMs;
		aliveSinceMs = new Map(others.map((each) => [each, sinceMs(each)]));
		hadOwnServers = hasOwnServers;

		const aliveForAtLeast = (ms: number) => others.filter((each) => nowMs - (aliveSinceMs.get(each) ?? nowMs) >= ms);
		const isSuccessor = (each: number) => !isServer && each > current.incarnation && !current.copies.includes(each);
		const newer = aliveForAtLeast(hasOwnServers ? copyAfterMs : absentMs).filter(isSuccessor);

		if (newer.length === 0) {
			logOtherServers(aliveForAtLeast(absentMs).flatMap((each) => alive.get(each) ?? []));
		} else if (hasOwnServers) {
			// The agent's own servers are still running, so the newer incarnations are copies.
			await applyChoice({ ...current, copies: [...current.copies, ...newer].slice(-copiesMax) });
		} else {
			await applyChoice({ ...current, incarnation: Math.max(...newer) });
			logger.warn(
				`this agent's servers are gone; from now on it uses only ${describeIncarnation(current.incarnation)}`,
			);
		}

		return others.length > 0;
	}

	async function applyChoice(next: Required<IncarnationChoice>): Promise<void> {
		await persist(next);
		current = next;
	}

	// Logs the servers of other incarnations, unless the same ones were logged recently.
	function logOtherServers(servers: readonly string[]): void {
		const names = servers.toSorted().join(", ");
		const atMs = clock.monotonicMs();
		if (names === lastReport.names && atMs - lastReport.atMs < reportMs) return;

		lastReport = { names, atMs };
		if (names === "") return;
		logger.error(
			"a backup was restored, so the pool contains servers from another incarnation of this cluster. Those servers have different data, and this agent does not use them. For advice, run: disco status",
			{ servers: names, uses: describeIncarnation(current.incarnation) },
		);
	}

	function runCheck(): void {
		timer = undefined;
		isChecking = true;
		hasChanged = false;

		void check()
			.catch((error: unknown) => {
				logger.error("failed to store the cluster's incarnation; retrying", { error: errorMessage(error) });
				aliveSinceMs.clear();
				return true;
			})
			.then((seesOthers) => {
				isChecking = false;
				if (seesOthers || hasChanged) changed();
			});
	}

	// Schedules a check. If one is running, another follows it.
	function changed(): void {
		if (isChecking) hasChanged = true;
		else if (!isClosed) timer ??= clock.after(checkDelayMs, runCheck);
	}

	return {
		changed,
		close() {
			isClosed = true;
			timer?.cancel();
		},
	};
}
