import type { Clock } from "../../../lib/env/index.ts";
import type { ProbeRequest } from "./request.ts";
import {
	errorOutcome,
	loopOutcome,
	type Outcome,
	type ProbeResult,
	responseOutcome,
	timeoutOutcome,
} from "./result.ts";
import type { SendProbe } from "./send.ts";

/**
 * The number of concurrent probes for each reason: an instance is under `suspicion`, it has a known `problem` and is
 * being checked for recovery, or a `deployment` has requested the probe. The slots are separate, so that hanging routes
 * cannot delay a new suspicion or a deployment. A probe holds its slot for at least `slotMsMin`, which limits the
 * balancer to 128 probes per second.
 */
const slots = { suspicion: 32, problem: 16, deployment: 16 };
const slotMsMin = 500;

const redirectStatuses = [301, 302, 303, 307, 308];
/** A probe that is redirected more often than this is in a loop. */
const redirectsMax = 5;

export type ProbeReason = keyof typeof slots;

/** One instance of one route. */
export interface ProbeTarget {
	readonly key: string;
	/**
	 * Builds the request. Called when the probe starts, because the instance may have gone away while the probe was
	 * queued.
	 */
	request(): ProbeRequest | undefined;
	/** Builds the request that follows a redirect. Returns undefined if the redirect leaves the route. */
	redirect(from: ProbeRequest, location: string): ProbeRequest | undefined;
}

interface QueuedProbe {
	readonly target: ProbeTarget;
	readonly result: Promise<ProbeResult | undefined>;
	readonly resolve: (result: Promise<ProbeResult | undefined> | undefined) => void;
}

interface Queue {
	readonly reason: ProbeReason;
	freeSlots: number;
	/** Keyed by target, so that the queue holds at most one entry per instance and route. */
	readonly waiting: Map<string, QueuedProbe>;
}

/** Sends the probes of one balancer: one at a time per target, and a limited number overall. */
export class Prober {
	readonly #clock: Clock;
	readonly #send: SendProbe;
	readonly #queues: Readonly<Record<ProbeReason, Queue>> = {
		suspicion: newQueue("suspicion"),
		problem: newQueue("problem"),
		deployment: newQueue("deployment"),
	};
	readonly #busyTargets = new Set<string>();
	readonly #running = new Set<AbortController>();

	constructor(clock: Clock, send: SendProbe) {
		this.#clock = clock;
		this.#send = send;
	}

	/** Resolves with the result of a probe that starts after this call; undefined if none could be sent. */
	probe(target: ProbeTarget, reason: ProbeReason): Promise<ProbeResult | undefined> {
		const { waiting } = this.#queues[reason];
		const entry = waiting.get(target.key) ?? newQueuedProbe(target);
		waiting.set(target.key, entry);

		this.#startQueued();
		return entry.result;
	}

	/** Cancels all probes, which then resolve without a result. */
	cancelAll(): void {
		for (const { waiting } of Object.values(this.#queues)) {
			for (const { resolve } of waiting.values()) resolve(undefined);
			waiting.clear();
		}
		for (const running of this.#running) running.abort();
	}

	#startQueued(): void {
		for (const queue of Object.values(this.#queues)) {
			for (const [key, entry] of queue.waiting) {
				if (queue.freeSlots === 0) break;
				if (this.#busyTargets.has(key)) continue;

				queue.waiting.delete(key);
				const request = entry.target.request();
				entry.resolve(request && this.#run(entry.target, request, queue));
			}
		}
	}

	async #run(target: ProbeTarget, request: ProbeRequest, queue: Queue): Promise<ProbeResult | undefined> {
		const { key } = target;
		queue.freeSlots--;
		this.#busyTargets.add(key);
		const result = await this.#sendWithTimeout(target, request);

		// Anyone with read access to the API can request deployment probes. So that they cannot flood an instance, the
		// target stays blocked until the slot is free.
		const holdsTarget = queue.reason === "deployment";
		if (!holdsTarget) this.#busyTargets.delete(key);

		this.#clock.after(Math.max(0, slotMsMin - (result?.DurationMs ?? slotMsMin)), () => {
			queue.freeSlots++;
			if (holdsTarget) this.#busyTargets.delete(key);
			this.#startQueued();
		});
		this.#startQueued();
		return result;
	}

	async #sendWithTimeout(target: ProbeTarget, request: ProbeRequest): Promise<ProbeResult | undefined> {
		const startMs = this.#clock.monotonicMs();
		const running = new AbortController();
		const timer = this.#clock.after(request.timeoutMs, () => running.abort(timedOut));
		this.#running.add(running);

		const outcome = await this.#followRedirects(target, request, running.signal);

		timer.cancel();
		this.#running.delete(running);
		return outcome && { ...outcome, DurationMs: Math.round(this.#clock.monotonicMs() - startMs) };
	}

	/** Sends the first request and those to which it is redirected, and returns the outcome of the last one. */
	async #followRedirects(target: ProbeTarget, first: ProbeRequest, signal: AbortSignal): Promise<Outcome | undefined> {
		let request = first;

		try {
			for (let redirects = 0; ; redirects++) {
				const response = await this.#send(request, signal);
				const { status = 0, location } = response;

				const isRedirect = redirectStatuses.includes(status) && location !== undefined;
				const next = isRedirect ? target.redirect(request, location) : undefined;
				if (next === undefined) return responseOutcome(request, response);
				if (redirects === redirectsMax) return loopOutcome(first, status);

				request = { ...next, redirectedFrom: first.displayPath };
				signal.throwIfAborted();
			}
		} catch (error) {
			if (!signal.aborted) return errorOutcome(request, error);
			// A probe that was canceled for any other reason has no result.
			return signal.reason === timedOut ? timeoutOutcome(request) : undefined;
		}
	}
}

const timedOut = Symbol("timed out");

function newQueuedProbe(target: ProbeTarget): QueuedProbe {
	let resolve: QueuedProbe["resolve"] = () => {};
	const result = new Promise<ProbeResult | undefined>((resolveResult) => {
		resolve = resolveResult;
	});
	return { target, result, resolve };
}

function newQueue(reason: ProbeReason): Queue {
	return { reason, freeSlots: slots[reason], waiting: new Map() };
}
