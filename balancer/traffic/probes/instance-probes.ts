import { backoffMs } from "../../../lib/async/backoff.ts";
import type { Clock, Timer } from "../../../lib/env/index.ts";
import type { ProbeReason } from "./prober.ts";
import type { ProbeResult } from "./result.ts";

/**
 * The longest pause between two probes, for each reason to suspect an instance:
 * - `comparison`: its result is needed now, usually to compare it with another instance.
 * - `new symptom`: something has changed, such as a client's first failure.
 * - `known symptom`: a symptom has occurred again, such as that client's next failure.
 */
const pauseMsMax = { comparison: 0, "new symptom": 5_000, "known symptom": 60_000 };
const firstPauseMs = 1_000;
/** The backoff is reset after this long without a probe. */
const backoffResetMs = 120_000;
/**
 * Once a probe has taken this long, the route's other instances are probed too. If they all hang, their probes then
 * time out together instead of one after another.
 */
const slowMs = 1_000;

export type Suspicion = keyof typeof pauseMsMax;

interface Dependencies {
	readonly clock: Clock;
	readonly send: (reason: ProbeReason) => Promise<ProbeResult | undefined>;
	/** Called when a probe is slow, or when its result differs from the previous one. */
	readonly onAnomaly: (suspicion: Suspicion) => void;
	readonly onResult: () => void;
}

/**
 * Decides when one instance of a route is probed: after a suspicion, and with backoff for as long as its probes fail.
 */
export class InstanceProbes {
	last: ProbeResult | undefined;
	/** The number of failed probes in a row. */
	failures = 0;
	/** When the first probe of the current run of failed or successful probes started. */
	sinceMs = Infinity;
	/** When the last probe ended. */
	endedAtMs = -Infinity;
	/** When the last failed probe ended. */
	failedAtMs = -Infinity;
	/** When `suspect` was last called. */
	suspectedAtMs = -Infinity;
	readonly #dependencies: Dependencies;
	/** The number of probes since the backoff was last reset. */
	#backoffCount = 0;
	#next: { readonly dueMs: number; readonly timer: Timer } | undefined;
	/** The probe in progress, and the suspicion that has come up since it started. */
	#running: { suspicion: Suspicion | undefined; readonly slowTimer: Timer } | undefined;
	#isStopped = false;
	#hasWorked = false;

	constructor(dependencies: Dependencies) {
		this.#dependencies = dependencies;
	}

	get hasFailedTwice(): boolean {
		return this.failures >= 2;
	}

	/** Whether the last probe failed without a response, or only after it had to wait. */
	get isHanging(): boolean {
		const { last } = this;
		return last?.State === "fails" && (last.Status === undefined || last.DurationMs >= slowMs);
	}

	/** Schedules a probe. Repeated suspicions back off, up to the limit for their kind. */
	suspect(suspicion: Suspicion): void {
		const nowMs = this.#dependencies.clock.monotonicMs();
		this.suspectedAtMs = nowMs;

		if (this.#running !== undefined) {
			// The running probe is recent enough for a comparison. But it may have succeeded before this symptom began, so
			// remember the most urgent symptom, and probe again afterwards.
			if (suspicion !== "comparison" && this.#running.suspicion !== "new symptom") this.#running.suspicion = suspicion;
			return;
		}

		if (nowMs - this.endedAtMs > backoffResetMs) this.#backoffCount = 0;
		const pauseMs = backoffMs({ firstMs: firstPauseMs, maxMs: pauseMsMax[suspicion] }, this.#backoffCount);
		this.#schedule(this.endedAtMs + pauseMs);
	}

	stop(): void {
		this.#isStopped = true;
		this.#next?.timer.cancel();
		this.#running?.slowTimer.cancel();
	}

	/** Schedules a probe, unless an earlier one is already scheduled. */
	#schedule(dueMs: number): void {
		const { clock } = this.#dependencies;
		if (this.#isStopped || dueMs >= (this.#next?.dueMs ?? Infinity)) return;

		this.#next?.timer.cancel();
		const delayMs = dueMs - clock.monotonicMs();
		if (delayMs <= 0) void this.#probe();
		else this.#next = { dueMs, timer: clock.after(Math.ceil(delayMs), () => void this.#probe()) };
	}

	async #probe(): Promise<void> {
		const { clock, send, onAnomaly, onResult } = this.#dependencies;
		const startMs = clock.monotonicMs();
		const slowTimer = clock.after(slowMs, () => this.failures === 0 && onAnomaly("new symptom"));
		this.#next = undefined;
		this.#running = { suspicion: undefined, slowTimer };

		const received = await send(this.hasFailedTwice ? "problem" : "suspicion");
		const { suspicion } = this.#running;
		slowTimer.cancel();
		this.#running = undefined;
		if (this.#isStopped) return;

		if (received === undefined) {
			// No probe could be sent, because the instance is unavailable. If it was failing, try again later, because only a
			// successful probe can clear its problem.
			if (this.failures > 0) this.#schedule(clock.monotonicMs() + pauseMsMax["new symptom"]);
			return;
		}

		// A redirect loop is a failure only where the page has worked before.
		const result: ProbeResult = received.IsLoop && this.#hasWorked ? { ...received, State: "fails" } : received;
		this.#hasWorked ||= result.State === "works";

		const hasChanged = this.last === undefined ? result.State === "fails" : result.State !== this.last.State;
		this.#record(result, startMs);

		if (this.failures > 0) this.#schedule(this.endedAtMs + this.#retryMs());
		else if (suspicion !== undefined) this.suspect(suspicion);
		if (hasChanged) onAnomaly("comparison");
		onResult();
	}

	#record(result: ProbeResult, startMs: number): void {
		const hasFailed = result.State === "fails";
		const wasFailing = this.failures > 0;
		if (this.last === undefined || hasFailed !== wasFailing) this.sinceMs = startMs;

		// Reset the backoff after a real outage, so that the next failure of the recovered instance is probed immediately.
		this.#backoffCount = this.hasFailedTwice ? 0 : this.#backoffCount + 1;

		this.last = result;
		this.failures = hasFailed ? this.failures + 1 : 0;
		this.endedAtMs = this.#dependencies.clock.monotonicMs();
		if (hasFailed) this.failedAtMs = this.endedAtMs;
	}

	/**
	 * Returns the pause before the next probe of a failing instance. The second probe follows immediately. After that,
	 * the pause only doubles every other time, so that the end of a short outage is noticed soon.
	 */
	#retryMs(): number {
		const limits = { firstMs: firstPauseMs, maxMs: pauseMsMax["known symptom"] };
		return this.hasFailedTwice ? backoffMs(limits, Math.floor(this.failures / 2)) : 0;
	}
}
