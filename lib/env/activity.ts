import { untilLastTickMs, untilNextTickMs } from "./aligned-timers.ts";
import type { Clock, Timer } from "./clock.ts";
import { pause } from "./pause.ts";

/**
 * The process counts as active for this long after an event, because the event causes follow-up work such as a reload,
 * probes and reports.
 */
const settleMs = 10_000;

/** The chores of an idle process run together at this interval, which finds the changes that cause no event. */
export const idleTickMs = 30_000;

/** The reasons why a chore cannot sleep until the next event or idle tick. */
interface PendingWork {
	/** Keeps the chore at its interval, for example while it retries or polls something that causes no event. */
	readonly hasWork?: boolean;
	/** The time until the chore has work, such as an expiry. */
	readonly dueInMs?: number;
}

/**
 * Tracks whether a process is active or idle. Its chores (periodic tasks) run at their own intervals for a while after
 * each event. Then they sleep until the next event or idle tick, because waking a process costs more than most chores.
 */
export class Activity {
	readonly #clock: Clock;
	readonly #sleepers = new Set<() => void>();
	readonly #statusReaders = new Set<() => void>();
	#activeUntilMs: number;

	constructor(clock: Clock) {
		this.#clock = clock;
		this.#activeUntilMs = clock.monotonicMs() + settleMs;
	}

	get isIdle(): boolean {
		return this.#clock.monotonicMs() >= this.#activeUntilMs;
	}

	/** Reports an event: marks the process as active, and wakes its chores. */
	notify(): void {
		this.#activeUntilMs = this.#clock.monotonicMs() + settleMs;
		callOnce(this.#sleepers);
		callOnce(this.#statusReaders);
	}

	/** Reports a change of the process's status that no chore acts on, such as new traffic figures. */
	statusChanged(): void {
		callOnce(this.#statusReaders);
	}

	/** Calls `wake` at the next event or change of the status, unless the returned function is called first. */
	onNextEvent(wake: () => void): () => void {
		return subscribe(this.#statusReaders, wake);
	}

	/**
	 * Resolves after `intervalMs`, or when the signal is aborted. In an idle process it sleeps longer, and an event ends
	 * the sleep immediately. Use it for a chore that is part of the reaction to events.
	 */
	pause(intervalMs: number, signal: AbortSignal, pending: PendingWork = {}): Promise<void> {
		const { hasWork = false, dueInMs = Number.POSITIVE_INFINITY } = pending;
		if (hasWork || dueInMs <= intervalMs || !this.isIdle) return pause(intervalMs, this.#clock, signal);

		const sleepMs = Math.min(dueInMs, untilNextTickMs(idleTickMs, this.#clock));
		return waitFor((done) => this.#sleep(sleepMs, done, done), signal);
	}

	/**
	 * Calls back at the next multiple of `intervalMs`. An idle process skips these ticks, and an event resumes them. The
	 * chore thus notices an event when a plain poll would, and does not delay the reaction to it.
	 */
	afterTick(intervalMs: number, callback: () => void, pending: PendingWork = {}): Timer {
		const clock = this.#clock;
		const { hasWork = false, dueInMs = Number.POSITIVE_INFINITY } = pending;
		const atNextTick = () => clock.after(untilNextTickMs(intervalMs, clock), callback);
		if (hasWork || !this.isIdle) return atNextTick();

		const sleepMs = untilLastTickMs(intervalMs, Math.min(dueInMs, untilNextTickMs(idleTickMs, clock)), clock);
		let timer = this.#sleep(sleepMs, callback, () => {
			timer = atNextTick();
		});
		return { cancel: () => timer.cancel() };
	}

	/** Works like `afterTick`, but resolves instead of calling back. It also resolves when the signal is aborted. */
	waitForTick(intervalMs: number, signal: AbortSignal, pending: PendingWork = {}): Promise<void> {
		return waitFor((done) => this.afterTick(intervalMs, done, pending), signal);
	}

	/** Calls either `onTimeout` or `onEvent`, whichever is due first. */
	#sleep(sleepMs: number, onTimeout: () => void, onEvent: () => void): Timer {
		const cancel = () => {
			timer.cancel();
			unsubscribe();
		};
		const endWith = (callback: () => void) => () => {
			cancel();
			callback();
		};

		const timer = this.#clock.after(sleepMs, endWith(onTimeout));
		const unsubscribe = subscribe(this.#sleepers, endWith(onEvent));
		return { cancel };
	}
}

function subscribe(listeners: Set<() => void>, listener: () => void): () => void {
	listeners.add(listener);
	return () => void listeners.delete(listener);
}

function callOnce(listeners: Set<() => void>): void {
	// A busy agent reports thousands of events per second, and then has no listeners.
	if (listeners.size === 0) return;

	const current = [...listeners];
	listeners.clear();
	for (const listener of current) listener();
}

/** Resolves when the timer that `start` returns has fired, or when the signal is aborted. */
function waitFor(start: (done: () => void) => Timer, signal: AbortSignal): Promise<void> {
	if (signal.aborted) return Promise.resolve();

	return new Promise((resolve) => {
		const done = () => {
			timer.cancel();
			signal.removeEventListener("abort", done);
			resolve();
		};
		const timer = start(done);
		signal.addEventListener("abort", done);
	});
}
