import { BoundedMap } from "../../lib/collections/bounded-map.ts";
import { failingClientsMin } from "../../protocol/routes/index.ts";
import { clientMemoryMs } from "./failed-clients.ts";
import { describePaths } from "./failed-paths.ts";
import type { Visits } from "./visits.ts";

/** A period fails if this share of its requests do. A period is the time between two readings of HAProxy's counters. */
export const failedShareMin = 0.1;
/** Failures count only once they reach all three of these minimums, so that a restart is not reported. */
const durationMsMin = 15_000;
const periodsMin = 3;
const failuresMin = 5;
/** This many successes make up for one failure, so that a few percent of errors do not reach the minimum by chance. */
const successesPerFailure = 10;
/** The figures cover this time, or on a quiet route as long as it takes to reach the minimums. */
export const figuresMs = 60_000;
/** If a warning has returned, a monitor may have ended it. It then takes this many successes. */
const relapseSuccessesMin = 10;
/** Failures that are further apart do not begin a problem together. */
export const gapMsMax = 120_000;

type Kind = "gaveUp" | "possibleLongPolls" | "forwardAuthFailures" | "expiredHolds";
type Count = "failed" | "succeeded" | Kind;

const sum = (periods: readonly Visits[], name: Count) => periods.reduce((total, each) => total + each[name], 0);

export const isFailing = ({ failed, succeeded }: Visits) =>
	failed > 0 && failed >= failedShareMin * (failed + succeeded);

function haveLasted(failing: readonly Visits[]): boolean {
	const durationMs = (failing.at(-1)?.failedAtMs ?? 0) - (failing[0]?.failingSinceMs ?? 0);
	return failing.length >= periodsMin && durationMs >= durationMsMin && sum(failing, "failed") >= failuresMin;
}

/** The recent requests of a route, for as long as some of them keep failing. */
export class FailureStreak {
	/** The time of the last failure in a failing period. */
	lastMs: number;
	/** The periods that the figures cover, oldest first. */
	#periods: readonly Visits[];
	/** Those of them that belong to this streak, and fail. */
	#failing: readonly Visits[] = [];
	#longestGapMs = 0;
	/** The failures that no later successes have made up for. */
	#netFailures = 0;
	readonly #isRelapse: boolean;
	/** When each of the latest clients last failed. */
	readonly #clients = new BoundedMap<string, { client: string; atMs: number }>({ entriesMax: failingClientsMin });

	/** `before` has the minute before the first failing period. */
	constructor(before: readonly Visits[], first: Visits, isRelapse: boolean) {
		this.lastMs = first.failedAtMs;
		this.#isRelapse = isRelapse;
		this.#periods = before;
		this.add(first, first.failedAtMs);
	}

	add(visits: Visits, nowMs: number): void {
		if (isFailing(visits)) {
			this.#longestGapMs = Math.max(this.#longestGapMs, Math.min(visits.failedAtMs - this.lastMs, gapMsMax));
			this.lastMs = visits.failedAtMs;
			this.#failing = [...this.#failing, visits];
			for (const client of visits.clients) this.#clients.set(client, { client, atMs: this.lastMs });
		}
		this.#netFailures = Math.max(0, this.#netFailures + visits.failed - visits.succeeded / successesPerFailure);
		if (visits.failed + visits.succeeded > 0) this.#periods = [...this.#periods, visits];

		const minuteStartMs = nowMs - figuresMs;
		while (this.#firstFailingMs < minuteStartMs && haveLasted(this.#failing.slice(1)))
			this.#failing = this.#failing.slice(1);

		const startMs = Math.min(minuteStartMs, this.#firstFailingMs);
		this.#periods = this.#periods.filter((each) => each.startMs >= startMs);
	}

	/** When the first failed request in the figures began. */
	get startMs(): number {
		return this.#failing[0]?.failingSinceMs ?? this.lastMs;
	}

	get #firstFailingMs(): number {
		return this.#failing[0]?.startMs ?? Infinity;
	}

	get hasLasted(): boolean {
		return haveLasted(this.#failing);
	}

	get isBeyondChance(): boolean {
		return Math.round(this.#netFailures) >= failuresMin;
	}

	get failedShare(): number {
		const failed = sum(this.#periods, "failed");
		return failed / (failed + sum(this.#periods, "succeeded"));
	}

	get doMostFail(): boolean {
		// The successes of the first failing period probably came before the failures began.
		const later = this.#periods.filter(({ startMs }) => startMs > this.#firstFailingMs);
		return sum(this.#failing, "failed") > sum(later, "succeeded");
	}

	/** Whether the failures since the last success have reached the minimums. */
	get doesNoneSucceed(): boolean {
		const successMs = this.#periods.findLast(hasSuccess)?.startMs ?? -Infinity;
		return this.doMostFail && haveLasted(this.#failing.filter(({ startMs }) => startMs >= successMs));
	}

	get clients(): readonly string[] {
		return [...this.#clients.values()].flatMap(({ client, atMs }) =>
			this.lastMs - atMs <= clientMemoryMs ? client : [],
		);
	}

	/** Returns whether most of the failures are of this kind. */
	isMostly(kind: Kind): boolean {
		return sum(this.#failing, kind) > sum(this.#failing, "failed") / 2;
	}

	/**
	 * Returns whether the failures have stopped and requests succeed. They have stopped after twice their longest pause,
	 * or at half the share that counts, so that a problem does not come and go. Silence is no recovery.
	 */
	hasRecovered(nowMs: number): boolean {
		const haveStopped = nowMs - this.lastMs > 2 * this.#longestGapMs;
		const later = this.#periods.filter(({ startMs }) => startMs >= this.lastMs);
		const doSucceed = later.some(hasSuccess) && (!this.#isRelapse || sum(later, "succeeded") >= relapseSuccessesMin);
		return (haveStopped && doSucceed) || this.failedShare < failedShareMin / 2;
	}

	/** Returns a text such as "41 of 160 requests failed in the last minute, mostly /api/orders". */
	describe(nowMs: number): string {
		const [failed, gaveUp] = [sum(this.#periods, "failed"), sum(this.#periods, "gaveUp")];
		const total = failed + sum(this.#periods, "succeeded");
		const minutes = Math.ceil((nowMs - this.#firstFailingMs) / 60_000);

		const figures = `${failed} of ${total} requests failed in the last ${minutes > 1 ? `${minutes} minutes` : "minute"}`;
		const path = describePaths(this.#failing.flatMap(({ paths }) => paths));
		return `${figures}${path}${gaveUp > 0 ? ` (${gaveUp} got no response before the client gave up)` : ""}`;
	}
}

/** A broken site can still send 4xx responses, so those are no success. */
const hasSuccess = ({ succeeded, clientErrors }: Visits) => succeeded > clientErrors;
