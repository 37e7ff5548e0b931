import { aliveIncarnations, incarnationName, type TaggedMember } from "../../../lib/api/incarnation.ts";
import type { Clock, Timer } from "../../../lib/env/index.ts";
import { errorMessage } from "../../../lib/errors.ts";
import type { Logger } from "../../../lib/log/index.ts";

/** A client agent moves when it has seen no server of its own incarnation for this time, because news of members arrive one by one. */
const absentMs = 2_000;
/**
 * A newer incarnation that runs next to the agent's own one for this time is a copy, not a successor. Gossip notices lost servers much sooner, so
 * these do not count as running.
 */
const copyAfterMs = 120_000;
/** The error about two incarnations is repeated after this time. */
const reportMs = 600_000;
const lookMs = 500;
/** Limits the copies that an agent remembers. */
const copiesMax = 16;

/** The part of an identity that says which servers the agent uses. */
export interface Allegiance {
	/** The incarnation that the agent belongs to (default: 0). */
	readonly incarnation?: number;
	/** Newer incarnations to which a client agent never moves, because they ran next to its own one. */
	readonly copies?: readonly number[];
}

export interface IncarnationFollower {
	/** Called when a server of the pool has changed. */
	changed(): void;
	close(): void;
}

/**
 * Reports servers of other incarnations, and moves a client agent to a newer one when all servers of its own are gone. An agent never moves back,
 * so that its writes are not divided between two clusters.
 */
export function followIncarnations(
	start: Allegiance,
	parts: {
		readonly isServer: boolean;
		readonly members: () => readonly TaggedMember[];
		/** Stores the change, and then makes the agent use it. */
		readonly keep: (allegiance: Required<Allegiance>) => Promise<void>;
		readonly clock: Clock;
		readonly logger: Logger;
	},
): IncarnationFollower {
	const { isServer, members, keep, clock, logger } = parts;
	let own: Required<Allegiance> = { incarnation: start.incarnation ?? 0, copies: start.copies ?? [] };
	/** The time since which each other incarnation has run next to the agent's own one, or without it. */
	let since = new Map<number, number>();
	let hadOwn = true;
	let reported = { names: "", atMs: 0 };
	let timer: Timer | undefined;
	let isLooking = false;
	let hasChanged = false;
	let isClosed = false;

	/** Returns whether servers of another incarnation are alive. */
	async function look(): Promise<boolean> {
		const nowMs = clock.monotonicMs();
		const alive = aliveIncarnations(members());
		const hasOwn = alive.has(own.incarnation);
		const others = [...alive.keys()].filter((each) => each !== own.incarnation);
		since = new Map(others.map((each) => [each, (hasOwn === hadOwn ? since.get(each) : undefined) ?? nowMs]));
		hadOwn = hasOwn;
		const lasting = (ms: number) => others.filter((each) => nowMs - (since.get(each) ?? nowMs) >= ms);
		const isSuccessor = (each: number) => !isServer && each > own.incarnation && !own.copies.includes(each);
		const due = lasting(hasOwn ? copyAfterMs : absentMs).filter(isSuccessor);
		if (due.length > 0 && hasOwn) await change({ ...own, copies: [...own.copies, ...due].slice(-copiesMax) });
		else if (due.length > 0) {
			await change({ ...own, incarnation: Math.max(...due) });
			logger.warn(`the servers of this agent are gone; from now on it uses only ${incarnationName(own.incarnation)}`);
		} else report(lasting(absentMs).flatMap((each) => alive.get(each) ?? []));
		return others.length > 0;
	}

	async function change(next: Required<Allegiance>): Promise<void> {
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
			"servers of another incarnation of this cluster are in the pool, because a backup was restored; they have other data, and this agent does not use them. disco status says what to do",
			{ servers: names, uses: incarnationName(own.incarnation) },
		);
	}

	function run(): void {
		timer = undefined;
		isLooking = true;
		hasChanged = false;
		void look()
			.catch((error: unknown) => {
				logger.error("failed to store the incarnation of the cluster; trying again", { error: errorMessage(error) });
				since.clear();
				return true;
			})
			.then((seesOthers) => {
				isLooking = false;
				if (seesOthers || hasChanged) changed();
			});
	}

	function changed(): void {
		if (isLooking) hasChanged = true;
		else if (!isClosed) timer ??= clock.after(lookMs, run);
	}

	return {
		changed,
		close() {
			isClosed = true;
			timer?.cancel();
		},
	};
}
