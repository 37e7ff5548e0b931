import { aliveServersByIncarnation, describeIncarnation, type TaggedMember } from "../../../lib/api/incarnation.ts";
import type { Clock, Timer } from "../../../lib/env/index.ts";
import { errorMessage } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";

/**
 * A client agent switches after it has seen no server of its own incarnation for this long, because updates about
 * members arrive one by one.
 */
const absentMs = 2_000;
/**
 * A newer incarnation that runs alongside the agent's own for this long is a copy, not a successor. Gossip detects
 * failed servers much sooner, so they cannot be mistaken for running ones.
 */
const copyAfterMs = 120_000;
/** Interval at which the error about two incarnations is logged again. */
const reportMs = 600_000;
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
 * Logs servers that belong to other incarnations, and switches a client agent to a newer incarnation once all servers
 * of its own are gone. An agent never switches back, so that its writes are not split between two clusters.
 */
export function followIncarnations(
	start: IncarnationChoice,
	deps: {
		readonly isServer: boolean;
		readonly members: () => readonly TaggedMember[];
		/** Stores the change and then applies it to the agent. */
		readonly keep: (choice: Required<IncarnationChoice>) => Promise<void>;
		readonly clock: Clock;
		readonly logger: Logger;
	},
): IncarnationFollower {
	const { isServer, members, keep, clock, logger } = deps;
	let own: Required<IncarnationChoice> = { incarnation: start.incarnation ?? 0, copies: start.copies ?? [] };
	/**
	 * For each other incarnation, the time since which it has been running. The times restart whenever the agent's own
	 * incarnation appears or disappears.
	 */
	let since = new Map<number, number>();
	let hadOwn = true;
	let reported = { names: "", atMs: 0 };
	let timer: Timer | undefined;
	let isChecking = false;
	let hasChanged = false;
	let isClosed = false;

	/** Checks the pool and acts on other incarnations. Returns whether any of their servers are alive. */
	async function check(): Promise<boolean> {
		const nowMs = clock.monotonicMs();
		const alive = aliveServersByIncarnation(members());
		const hasOwn = alive.has(own.incarnation);
		const others = [...alive.keys()].filter((each) => each !== own.incarnation);

		since = new Map(others.map((each) => [each, (hasOwn === hadOwn ? since.get(each) : undefined) ?? nowMs]));
		hadOwn = hasOwn;

		const aliveForAtLeast = (ms: number) => others.filter((each) => nowMs - (since.get(each) ?? nowMs) >= ms);
		const isSuccessor = (each: number) => !isServer && each > own.incarnation && !own.copies.includes(each);
		const due = aliveForAtLeast(hasOwn ? copyAfterMs : absentMs).filter(isSuccessor);

		if (due.length > 0 && hasOwn) await change({ ...own, copies: [...own.copies, ...due].slice(-copiesMax) });
		else if (due.length > 0) {
			await change({ ...own, incarnation: Math.max(...due) });
			logger.warn(`this agent's servers are gone; from now on it uses only ${describeIncarnation(own.incarnation)}`);
		} else report(aliveForAtLeast(absentMs).flatMap((each) => alive.get(each) ?? []));

		return others.length > 0;
	}

	async function change(next: Required<IncarnationChoice>): Promise<void> {
		await keep(next);
		own = next;
	}

	function report(servers: readonly string[]): void {
		const names = servers.toSorted().join(", ");
		const atMs = clock.monotonicMs();
		if (names === reported.names && atMs - reported.atMs < reportMs) return;

		reported = { names, atMs };
		if (names === "") return;
		logger.error(
			"servers of another incarnation of this cluster are in the pool, because a backup was restored; they have different data, and this agent does not use them; run disco status for advice",
			{ servers: names, uses: describeIncarnation(own.incarnation) },
		);
	}

	function run(): void {
		timer = undefined;
		isChecking = true;
		hasChanged = false;

		void check()
			.catch((error: unknown) => {
				logger.error("failed to store the cluster's incarnation; retrying", { error: errorMessage(error) });
				since.clear();
				return true;
			})
			.then((seesOthers) => {
				isChecking = false;
				if (seesOthers || hasChanged) changed();
			});
	}

	function changed(): void {
		if (isChecking) hasChanged = true;
		else if (!isClosed) timer ??= clock.after(checkDelayMs, run);
	}

	return {
		changed,
		close() {
			isClosed = true;
			timer?.cancel();
		},
	};
}
