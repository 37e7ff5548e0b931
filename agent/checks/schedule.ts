import { Backoff } from "../../lib/async/backoff.ts";
import { untilLastTickMs } from "../../lib/env/aligned-timers.ts";
import type { Clock, Random, Timer } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { hideUrlSecrets } from "../../lib/net/url-secrets.ts";
import type { CheckStatus } from "../../protocol/api/index.ts";
import { type Outcome, outputSizeBytesDefault, type Probe, type ProbePlan } from "./plan.ts";
import { createThresholdFilter } from "./schedule-threshold.ts";

export interface CheckScheduleOptions {
	readonly clock: Clock;
	readonly random: Random;
	/** The probe for each kind of check. Checks of a kind that is missing here are never run. */
	readonly probes: Readonly<Record<string, Probe>>;
	/**
	 * Called when a TTL expires, and with each probe outcome that has reached the check's success or failure threshold.
	 */
	readonly report: (checkId: string, status: CheckStatus, output: string) => void;
	/**
	 * Whether to probe a newly registered check immediately, and again after 100, 200, 400 ms and so on, until it first
	 * succeeds or the delay reaches the interval. A service that is starting up then receives traffic as soon as it is
	 * ready. If false, the first probe runs at a random time within the interval, as in Consul.
	 */
	readonly eagerStart: boolean;
	/**
	 * Limits how many probes run at the same time (default: 256); the others wait in order of arrival.
	 *
	 * This is the size of the quick pool. A probe that runs longer than `slowAfterMs` moves to the slow pool, which has
	 * four times as many slots. If it then fails, the check's later probes start in the slow pool, until one of them
	 * succeeds or fails quickly. Hanging checks therefore delay only each other. In the slow pool, the check with the
	 * fewest consecutive slow failures goes first, so that a service that was briefly slow does not stay critical while
	 * it waits behind checks that always hang.
	 */
	readonly concurrencyMax?: number;
	readonly logger?: Logger;
}

/** Runs registered checks. It is deterministic, because the clock, the random numbers and the probes are injected. */
export interface CheckSchedule {
	/**
	 * Starts a check, or replaces the running check with the same ID. `restored` means that the check was registered
	 * before the agent restarted. Such a check ignores `eagerStart`, so its first probe runs at a random time within the
	 * interval.
	 */
	start(plan: ProbePlan, options: { readonly restored: boolean }): void;
	/** Stops a check and aborts its running probe. Does nothing if the check is not running. */
	stop(checkId: string): void;
	/**
	 * Restarts the timer of a TTL check after an update. If no other update arrives within `ttlMs`, the check becomes
	 * critical with a message that includes `output`.
	 */
	renew(checkId: string, ttlMs: number, output: string): void;
	/** Stops every check. */
	close(): void;
}

/**
 * The delay after the first failed probe of a check that has never succeeded. It doubles after each failure, up to the
 * interval.
 */
const eagerDelayMsFirst = 100;
const concurrencyMaxDefault = 256;
/** A probe that runs longer than this moves to the slow pool, so that quick probes do not wait for it. */
const slowAfterMs = 500;
/**
 * Size of the slow pool relative to the quick pool. It is larger because 1,000 checks that each hang for 5 of every 15
 * seconds need 333 slots, more than the quick pool's 256.
 */
const slowPoolFactor = 4;
/**
 * Cap on a check's count of slow failures, which is its rank in the slow pool. Checks that always hang thus end up with
 * the same rank and are served in order of arrival, so none of them starves.
 */
const slowFailuresMax = 5;
/** The shortest interval. It prevents a busy loop if an interval of a few nanoseconds was configured by mistake. */
const intervalMsMin = 100;
/**
 * Regular probes start at multiples of this interval, and so up to this much early. Probes that start together share
 * the agent's wakeups, which cost about as much as a probe.
 */
const tickMs = 20;

interface RunningCheck {
	timer: Timer | undefined;
	isStopped: boolean;
	/** The number of consecutive probes that failed after more than `slowAfterMs`, capped at `slowFailuresMax`. */
	slowFailures: number;
	/**
	 * Aborts the running probe. Each probe gets its own controller, because the listeners that probes add to a signal
	 * (sockets, derived signals) would otherwise pile up over the life of the check.
	 */
	probe: AbortController | undefined;
}

export function createCheckSchedule(options: CheckScheduleOptions): CheckSchedule {
	const { clock, random, probes, report } = options;
	const running = new Map<string, RunningCheck>();
	const quickPool = createPool(options.concurrencyMax ?? concurrencyMaxDefault);
	const slowPool = createPool(slowPoolFactor * (options.concurrencyMax ?? concurrencyMaxDefault));

	/** Waits for a free slot and runs the probe once. Returns undefined if the check was stopped in the meantime. */
	async function runInPool(check: RunningCheck, attempt: () => Promise<Outcome>): Promise<Outcome | undefined> {
		let pool = check.slowFailures > 0 ? slowPool : quickPool;
		await pool.take(check.slowFailures);

		const startedMs = clock.monotonicMs();
		const slowTimer = clock.after(slowAfterMs, () => {
			// If the slow pool is full, the probe keeps its slot in the quick pool, so that the number of open sockets stays
			// bounded.
			if (pool === slowPool || !slowPool.tryTake()) return;
			quickPool.release();
			pool = slowPool;
		});

		try {
			if (check.isStopped) return undefined;
			const outcome = await attempt();

			// Slow successes do not count, because on a busy machine every probe is slow for a while.
			const isSlowFailure = outcome.status === "critical" && clock.monotonicMs() - startedMs > slowAfterMs;
			check.slowFailures = isSlowFailure ? Math.min(slowFailuresMax, check.slowFailures + 1) : 0;
			return outcome;
		} finally {
			slowTimer.cancel();
			pool.release();
		}
	}

	// Probes a check repeatedly until it is stopped, and reports the outcomes.
	function startProbes(check: RunningCheck, plan: ProbePlan, probe: Probe, restored: boolean): void {
		const intervalMs = Math.max(intervalMsMin, plan.intervalMs);
		const applyThresholds = createThresholdFilter(plan);
		const isEager = options.eagerStart && !restored;
		// A check that does not start eagerly already begins at a random time, so it needs no more staggering.
		let isStaggered = !isEager;
		let eagerBackoff =
			isEager && plan.content.status === "critical"
				? new Backoff({ firstMs: eagerDelayMsFirst, maxMs: intervalMs })
				: undefined;

		const attempt = async (): Promise<void> => {
			const outcome = await runInPool(check, () => {
				check.probe = new AbortController();
				return runProbeSafely(probe, plan, check.probe.signal);
			});
			check.probe = undefined;
			if (outcome === undefined || check.isStopped) return;

			const reportable = applyThresholds(outcome);
			if (reportable !== undefined) report(plan.content.checkId, reportable.status, reportable.output);
			if (reportable?.status === "passing") eagerBackoff = undefined;

			const pauseMs = eagerBackoff?.nextMs() ?? intervalMs;
			// Shorten the first regular delay by a random amount. Otherwise checks that were registered together would always
			// be probed together.
			const isFirstRegular = !isStaggered && pauseMs === intervalMs;
			isStaggered ||= isFirstRegular;
			const delayMs = isFirstRegular ? pauseMs * (0.5 + random.next() / 2) : pauseMs;
			scheduleNext(pauseMs === intervalMs ? untilLastTickMs(tickMs, delayMs, clock) : delayMs);
		};

		const scheduleNext = (delayMs: number) => {
			check.timer = clock.after(delayMs, () => {
				attempt().catch((error: unknown) => {
					options.logger?.error("failed to process the result of a check", {
						check: plan.content.checkId,
						error: errorMessage(error),
					});
					if (!check.isStopped) scheduleNext(intervalMs);
				});
			});
		};

		scheduleNext(isEager ? 0 : random.next() * intervalMs);
	}

	function startTtlTimer(check: RunningCheck, checkId: string, ttlMs: number, lastOutput: string): void {
		check.timer?.cancel();
		check.timer = clock.after(ttlMs, () => {
			// These are Consul's messages. They include the last output, so that users can see what happened before the check
			// expired.
			report(
				checkId,
				"critical",
				lastOutput === "" ? "TTL expired" : `TTL expired (last output before timeout follows): ${lastOutput}`,
			);
		});
	}

	function stop(checkId: string): void {
		const check = running.get(checkId);
		if (check === undefined) return;

		running.delete(checkId);
		check.timer?.cancel();
		check.isStopped = true;
		check.probe?.abort();
	}

	return {
		start(plan, { restored }) {
			const checkId = plan.content.checkId;
			stop(checkId);

			const check: RunningCheck = { timer: undefined, isStopped: false, slowFailures: 0, probe: undefined };
			const probe = probes[plan.kind];
			if (plan.kind === "ttl") startTtlTimer(check, checkId, plan.ttlMs, "");
			else if (probe !== undefined) startProbes(check, plan, probe, restored);
			else return;
			running.set(checkId, check);
		},
		stop,
		renew(checkId, ttlMs, output) {
			const check = running.get(checkId);
			if (check !== undefined) startTtlTimer(check, checkId, ttlMs, output);
		},
		close() {
			for (const checkId of [...running.keys()]) stop(checkId);
		},
	};
}

/**
 * Runs a probe and turns any error into a critical outcome. Hides URL passwords in the output and limits its length.
 */
async function runProbeSafely(probe: Probe, plan: ProbePlan, signal: AbortSignal): Promise<Outcome> {
	const sanitize = (output: string) => truncateMiddle(hideUrlSecrets(output), plan.outputSizeBytesMax);
	try {
		const { status, output } = await probe(plan, signal);
		return { status, output: sanitize(output) };
	} catch (error) {
		return { status: "critical", output: sanitize(`the check failed to run: ${errorMessage(error)}`) };
	}
}

/**
 * The number of characters to keep from the start of a long output. It leaves room for the text that a probe puts in
 * front of the captured output, unless that text contains a very long address.
 */
const headLengthMax = 2_048;

/** Shortens a long output by replacing its middle with "...". */
function truncateMiddle(output: string, outputSizeBytesMax: number): string {
	const tailLength = outputSizeBytesMax || outputSizeBytesDefault;
	if (output.length <= headLengthMax + tailLength) return output;
	return `${output.slice(0, headLengthMax)}...${output.slice(-tailLength)}`;
}

/** A semaphore that limits how many probes run at the same time. */
interface Pool {
	/** Waits for a slot. Callers with a lower rank go first. */
	take(rank: number): Promise<void>;
	/** Takes a slot without waiting. Returns false if all slots are in use. */
	tryTake(): boolean;
	release(): void;
}

/** Creates a pool of `count` slots. Callers with the same rank are served in order of arrival. */
function createPool(count: number): Pool {
	let free = count;
	/** Waiting callers, by rank. */
	const waiting: (() => void)[][] = [];

	return {
		take(rank) {
			if (free > 0) {
				free--;
				return Promise.resolve();
			}
			return new Promise((resolve) => {
				while (waiting.length <= rank) waiting.push([]);
				waiting[rank]?.push(resolve);
			});
		},
		tryTake() {
			if (free === 0) return false;
			free--;
			return true;
		},
		release() {
			const next = waiting.find((queue) => queue.length > 0)?.shift();
			if (next === undefined) free++;
			else next();
		},
	};
}
