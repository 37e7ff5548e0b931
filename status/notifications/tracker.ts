import { BoundedMap } from "../../lib/collections/bounded-map.ts";
import type { ClusterStatus } from "../../protocol/api/index.ts";
import { hasLeader } from "../conclusions.ts";
import { compareProblems } from "../finding.ts";
import type { Change } from "./message.ts";
import { type Claims, closedClaimsMax, openClaimsMax, type Peers, shortHash } from "./peers.ts";
import {
	buildChange,
	classifyEnd,
	estimateUndetectedMs,
	isAboutNode,
	isAwaitingFirstCertificate,
	isWorthReporting,
	mayBeHidden,
	problemKey,
	type ReportedProblem,
	subjectKey,
} from "./rules.ts";

/** A problem must last this long before it is reported. */
const reportAfterMs = 30_000;
/** A problem must be absent this long before its end is reported. */
const endAfterMs = 10_000;
/** A change waits up to this long for others that will be due soon, so that they share a message. */
const batchWindowMs = 12_000;
/**
 * An agent waits this much longer for each agent that is ranked before it, so that it sees their claims before it
 * reports a problem itself. This must be longer than `batchWindowMs` plus the interval between status reports.
 */
const rankDelayMs = 25_000;
/**
 * A problem is flapping if it is reported for the third time within this period. It then ends only after being absent
 * for `flappingEndAfterMs`.
 */
const flapWindowMs = 3_600_000;
const flappingEndAfterMs = 1_800_000;
/**
 * If a problem disappears before it is reported and returns within this time, its earlier duration still counts. Each
 * return also adds `recurrenceBonusMs`, so that even a brief problem is reported on its third occurrence.
 */
const recurrenceWindowMs = 60_000;
const recurrenceBonusMs = 10_000;
const problemsMax = 5_000;

interface Entry {
	problem: ReportedProblem;
	/** The short hash that identifies the problem in gossip tags. */
	readonly mark: string;
	/** When the problem began, in monotonic time. */
	readonly firstMs: number;
	absentSinceMs?: number | undefined;
	/** The agent that will report the problem's end. Undefined until its start has been reported. */
	owner?: string | undefined;
	/**
	 * How this agent became the owner, if not by reporting the start in this run:
	 * - `restored`: the problem was loaded from the file, and has not appeared in the status since this agent started.
	 * - `adopted`: its previous owner has failed.
	 */
	origin?: "restored" | "adopted" | undefined;
	isFlapping?: boolean;
}

/**
 * Decides from a series of status reports when this agent reports the start or end of a problem. See
 * docs/reference/monitoring.md.
 *
 * Several agents may see the same problem. The one that reports its start becomes its owner, announces that claim
 * through gossip, and later reports its end. If the owner fails, the first-ranked agent adopts the problem.
 */
export class Tracker {
	readonly #node: string;
	readonly #entries = new Map<string, Entry>();
	readonly #reportedAtMs = new BoundedMap<string, readonly number[]>({ entriesMax: problemsMax });
	/** The problems that disappeared before they were reported. */
	readonly #lapsed = new BoundedMap<string, { lastedMs: number; atMs: number }>({ entriesMax: problemsMax });
	/** The marks of adopted problems whose end this agent has reported, so that the previous owner does not repeat it. */
	#closed: readonly string[] = [];

	/** Whether a problem is being followed, so that time alone can make a message due. */
	get hasProblems(): boolean {
		return this.#entries.size > 0;
	}

	/** `reported` is the result of `reported()` from before a restart. */
	constructor(node: string, reported: readonly ReportedProblem[]) {
		this.#node = node;
		for (const problem of reported) {
			const key = problemKey(problem);
			this.#entries.set(key, { problem, mark: shortHash(key), firstMs: 0, owner: node, origin: "restored" });
		}
	}

	/** Returns the problems whose end this agent will report. */
	reported(): readonly ReportedProblem[] {
		return this.#findOwnedBy(this.#node).map(({ problem }) => problem);
	}

	claims(): Claims {
		const marks = this.#findOwnedBy(this.#node).map(({ mark }) => mark);
		return { open: marks.slice(-openClaimsMax), closed: this.#closed, hasMore: marks.length > openClaimsMax };
	}

	/**
	 * Returns the changes for one message; usually there are none. `nowMs` is monotonic time, and `unixMs` is the same
	 * moment in Unix time.
	 */
	update(status: ClusterStatus, peers: Peers, nowMs: number, unixMs: number): readonly Change[] {
		this.#observe(status, peers.rank, nowMs, unixMs);
		this.#followPeers(peers, hasLeader(status), nowMs);
		const starts = this.#reportStarts(peers.rank, nowMs);
		return [...starts, ...this.#reportEnds(status, starts.length > 0, nowMs, unixMs)];
	}

	#findOwnedBy(owner: string | undefined): readonly Entry[] {
		return [...this.#entries.values()].filter((entry) => entry.owner === owner);
	}

	/** Adds the status's new problems, and records since when the known ones have been absent. */
	#observe(status: ClusterStatus, rank: number, nowMs: number, unixMs: number): void {
		const present = new Set<string>();
		for (const problem of status.Problems) {
			const key = problemKey(problem);
			const known = this.#entries.get(key);

			if (known?.owner === undefined && !isWorthReporting(problem, status, this.#node, rank)) continue;
			if (known?.owner === undefined && isAwaitingFirstCertificate(problem, status, unixMs)) {
				// The route is only waiting for its first certificate. It may already have been listed as down while its
				// balancer was starting, so discard that time, which must not count toward a later problem.
				this.#entries.delete(key);
				this.#lapsed.delete(key);
				continue;
			}

			present.add(key);
			if (known === undefined) {
				const alreadyLastedMs = Math.max(this.#takeLastedMs(key, nowMs), estimateUndetectedMs(problem, status, unixMs));
				const firstMs = nowMs - alreadyLastedMs;
				if (this.#entries.size < problemsMax) this.#entries.set(key, { problem, mark: shortHash(key), firstMs });
			} else if (known.owner === undefined) known.problem = problem;
			else if (known.origin === "restored" && hasLeader(status)) known.origin = undefined;
		}

		for (const [key, entry] of this.#entries) {
			if (entry.owner === undefined && !present.has(key)) {
				this.#entries.delete(key);
				this.#lapsed.set(key, { lastedMs: nowMs - entry.firstMs, atMs: nowMs });
			} else if (present.has(key) || mayBeHidden(entry.problem, status)) entry.absentSinceMs = undefined;
			else entry.absentSinceMs ??= nowMs;
		}
	}

	/** Returns how long a new problem counts as having already lasted, and forgets its earlier occurrence. */
	#takeLastedMs(key: string, nowMs: number): number {
		const lapsed = this.#lapsed.get(key);
		this.#lapsed.delete(key);
		return lapsed !== undefined && nowMs - lapsed.atMs <= recurrenceWindowMs ? lapsed.lastedMs + recurrenceBonusMs : 0;
	}

	/** Updates the owner of each problem from the peers' claims, and adopts problems whose owner has failed. */
	#followPeers({ claims, rank }: Peers, mayAdopt: boolean, nowMs: number): void {
		const node = this.#node;
		const claimantsByMark = indexClaimants(claims);
		const closed = new Set([...claims.values()].flatMap((each) => each.closed));
		const overflowedPeer = this.#findOverflowedPeer(claims);

		for (const [key, entry] of this.#entries) {
			const { owner, mark, origin, firstMs, absentSinceMs = nowMs } = entry;
			const claimant = claimantsByMark.get(mark);

			if (owner === node) {
				// While this agent was down, a peer may have adopted the problem and reported its end.
				if (origin === "restored" && closed.has(mark)) this.#entries.delete(key);
				// If two agents claim the same problem, the one with the lower name keeps it.
				else if (claimant !== undefined && claimant < node) entry.owner = claimant;
			} else if (claimant !== undefined) {
				entry.owner = claimant;
			} else if (owner === undefined) {
				// No agent claims the problem. Once it is due, leave it to the overflowed peer, if there is one.
				const isDue = nowMs - firstMs >= reportAfterMs + rank * rankDelayMs;
				if (isDue && !isAboutNode(entry.problem, node)) entry.owner = overflowedPeer;
			} else if (claims.has(owner) || closed.has(mark)) {
				// The owner is alive but no longer claims the problem, or a peer has closed it, so its end has been reported.
				// An overflowed owner may just have no room for it, so in that case wait until the problem is gone.
				if (owner !== overflowedPeer || nowMs - absentSinceMs > reportAfterMs) this.#entries.delete(key);
			} else if (overflowedPeer !== undefined) {
				// The owner has failed, and the overflowed peer takes over.
				entry.owner = overflowedPeer;
			} else if (rank === 0 && mayAdopt) {
				// The owner has failed, and this agent is next in line.
				entry.owner = node;
				entry.origin = "adopted";
			}
		}
	}

	/**
	 * Returns the name of an overflowed peer: one whose problems do not all fit into its gossip tag. Such a peer is
	 * assumed to report all unclaimed problems. If this agent has overflowed too, it defers only to a peer with a lower
	 * name, so that the two do not rely on each other.
	 */
	#findOverflowedPeer(claims: Peers["claims"]): string | undefined {
		const hasOverflowed = this.claims().hasMore;
		for (const [name, { hasMore }] of claims) {
			if (hasMore && (!hasOverflowed || name < this.#node)) return name;
		}
		return undefined;
	}

	#reportStarts(rank: number, nowMs: number): readonly Change[] {
		const due = findDueBatch(
			this.#findOwnedBy(undefined),
			({ firstMs }) => firstMs + reportAfterMs + rank * rankDelayMs,
			nowMs,
			batchWindowMs,
		);

		const changes = due.map((entry) => {
			const key = problemKey(entry.problem);
			const recent = (this.#reportedAtMs.get(key) ?? []).filter((atMs) => nowMs - atMs < flapWindowMs);
			this.#reportedAtMs.set(key, [...recent, nowMs]);

			this.#closed = this.#closed.filter((mark) => mark !== entry.mark);
			entry.owner = this.#node;
			entry.isFlapping = recent.length >= 2;

			// If the problem was a warning before, forget that warning, so that it is not reported as having ended.
			const warningKey = problemKey({ ...entry.problem, Severity: "warning" });
			if (this.#entries.get(warningKey)?.absentSinceMs !== undefined) this.#entries.delete(warningKey);

			return buildChange(entry.isFlapping ? "flapping" : "began", entry.problem);
		});

		return changes.sort(compareProblems);
	}

	#reportEnds(status: ClusterStatus, hasMessage: boolean, nowMs: number, unixMs: number): readonly Change[] {
		// Hold back the end of a problem while another problem with the same subject is waiting to be reported. One problem
		// may have turned into the other, as when a failed server is removed, and the end alone would look like good news.
		const pendingSubjects = new Set(this.#findOwnedBy(undefined).map(({ problem }) => subjectKey(problem)));
		const owned = this.#findOwnedBy(this.#node).filter(({ problem }) => !pendingSubjects.has(subjectKey(problem)));

		const dueMs = ({ absentSinceMs = Number.POSITIVE_INFINITY, isFlapping }: Entry) =>
			absentSinceMs + (isFlapping ? flappingEndAfterMs : endAfterMs);

		// If a message is being sent anyway, add the ends that are due without waiting for more.
		const waitMs = hasMessage ? 0 : batchWindowMs;
		return findDueBatch(owned, dueMs, nowMs, waitMs).map((entry) => {
			const { problem, mark, origin, absentSinceMs = nowMs } = entry;
			this.#entries.delete(problemKey(problem));
			if (origin === "adopted") this.#closed = [...this.#closed, mark].slice(-closedClaimsMax);

			const Until = new Date(unixMs - (nowMs - absentSinceMs)).toISOString();
			return { ...buildChange(classifyEnd(problem, status), problem), Until };
		});
	}
}

/** Maps the mark of each claimed problem to the name of the peer that claims it. */
function indexClaimants(claims: Peers["claims"]): ReadonlyMap<string, string> {
	const claimants = new Map<string, string>();
	for (const [name, { open }] of claims) {
		for (const mark of open) claimants.set(mark, name);
	}
	return claimants;
}

/**
 * Returns the entries that are due. Returns nothing while another entry will become due within `waitMs` of the first,
 * so that they are sent together.
 */
function findDueBatch(
	entries: readonly Entry[],
	dueMs: (entry: Entry) => number,
	nowMs: number,
	waitMs: number,
): readonly Entry[] {
	const times = entries.map(dueMs);
	const untilMs = Math.min(...times) + waitMs;
	const isAnotherDueSoon = times.some((atMs) => atMs > nowMs && atMs <= untilMs);
	return isAnotherDueSoon ? [] : entries.filter((entry) => dueMs(entry) <= nowMs);
}
