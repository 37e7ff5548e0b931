import { type Clock, pause } from "../lib/env/index.ts";
import { HttpStatusError, isClientError } from "./errors.ts";
import type { Requester } from "./http/request.ts";

/** The time between two probes of an unreachable agent. */
export const probeIntervalMs = 2_000;
const probeTimeoutMs = 5_000;

/** How far an agent is from serving reads. A higher number is better. */
const condition = { silent: 0, withoutLeader: 1, serving: 2 } as const;

/**
 * Ends the pauses of all of a client's watches when its agent is back, and again when the agent has a leader. One
 * request at a time finds that out, however many watches wait.
 */
export class AgentReturn {
	readonly #requester: Pick<Requester, "request">;
	readonly #clock: Clock;
	readonly #waiters = new Set<() => void>();
	#condition: number = condition.serving;
	/** When a request last found the agent unreachable. */
	#askedAtMs = Number.NEGATIVE_INFINITY;
	/** When a response to another request than a probe last ended the pauses. */
	#answeredAtMs = Number.NEGATIVE_INFINITY;
	/** Stops the probes. It is set while they run. */
	#probing: AbortController | undefined;

	constructor(requester: Pick<Requester, "request">, clock: Clock) {
		this.#requester = requester;
		this.#clock = clock;
	}

	/** Reports that the agent has responded to any request. */
	answered(): void {
		if (this.#condition !== condition.silent) return;

		// An old connection can work while new ones fail, as without a free descriptor. Its responses come quickly.
		const nowMs = this.#clock.monotonicMs();
		if (nowMs < this.#answeredAtMs + probeIntervalMs) return;
		this.#answeredAtMs = nowMs;
		this.#observe(condition.withoutLeader);
	}

	/** Reports that a request has failed. */
	failed(error: unknown): void {
		if (!isClientError(error, "AGENT_UNREACHABLE")) return;
		this.#condition = condition.silent;
		this.#askedAtMs = this.#clock.monotonicMs();
	}

	/**
	 * Pauses after an error for `pauseMs`, which may be infinite. If the error can be an outage of the agent, its end
	 * also ends the pause.
	 */
	async pauseAfter(error: unknown, pauseMs: number, signal: AbortSignal): Promise<void> {
		const isServerError = error instanceof HttpStatusError && error.status >= 500;
		const mayBeOutage = isServerError || isClientError(error, "AGENT_UNREACHABLE", "REQUEST_TIMEOUT");
		if (!mayBeOutage || signal.aborted) return pause(pauseMs, this.#clock, signal);

		this.failed(error);
		await new Promise<void>((resolve) => {
			const wake = () => {
				timer?.cancel();
				signal.removeEventListener("abort", wake);
				this.#waiters.delete(wake);
				if (this.#waiters.size === 0) this.#stopProbing();
				resolve();
			};

			const timer = Number.isFinite(pauseMs) ? this.#clock.after(pauseMs, wake) : undefined;
			signal.addEventListener("abort", wake);
			this.#waiters.add(wake);
			if (this.#probing === undefined) void this.#probeUntilServing();
		});
	}

	#stopProbing(): void {
		this.#probing?.abort();
		this.#probing = undefined;
	}

	async #probeUntilServing(): Promise<void> {
		this.#probing = new AbortController();
		const { signal } = this.#probing;

		while (!signal.aborted) {
			const startMs = this.#clock.monotonicMs();
			await pause(probeIntervalMs, this.#clock, signal);
			// A tool that has just asked by itself, and keeps doing so, needs no probe.
			while (!signal.aborted && this.#askedAtMs > startMs && this.#untilNextProbeMs() > 0)
				await pause(this.#untilNextProbeMs(), this.#clock, signal);
			if (signal.aborted) return;

			const found = await this.#probe(signal);
			if (signal.aborted) return;
			if (found === condition.serving) this.#stopProbing();
			this.#observe(found);
		}
	}

	#untilNextProbeMs(): number {
		return this.#askedAtMs + probeIntervalMs - this.#clock.monotonicMs();
	}

	async #probe(signal: AbortSignal): Promise<number> {
		try {
			const request = { path: "/v1/status/leader", timeoutMs: probeTimeoutMs, signal };
			const { status, body } = await this.#requester.request(request);
			return status >= 500 || body.toString().trim() === '""' ? condition.withoutLeader : condition.serving;
		} catch (error) {
			// Any other error, such as an expired certificate, is for the watches to meet and to report.
			return isClientError(error, "AGENT_UNREACHABLE", "REQUEST_TIMEOUT") ? condition.silent : condition.serving;
		}
	}

	#observe(found: number): void {
		const hasImproved = found > this.#condition;
		this.#condition = found;
		if (hasImproved) for (const wake of [...this.#waiters]) wake();
	}
}

/** Wraps a requester so that `agentReturn` learns how each request has ended. */
export function reportingTo(agentReturn: AgentReturn, requester: Requester): Requester {
	async function report<Response>(pending: Promise<Response>): Promise<Response> {
		try {
			const response = await pending;
			agentReturn.answered();
			return response;
		} catch (error) {
			if (error instanceof HttpStatusError) agentReturn.answered();
			else agentReturn.failed(error);
			throw error;
		}
	}

	return {
		...requester,
		request: (options) => report(requester.request(options)),
		call: (options) => report(requester.call(options)),
	};
}
