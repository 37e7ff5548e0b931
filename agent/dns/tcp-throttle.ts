import type { Clock } from "../../lib/env/index.ts";
import type { FairQueue, QueuedRequest } from "../util/fair-queue/index.ts";

/**
 * Number of questions that a connection may have answered each time the queue lets it run. After that, it must queue
 * again if the agent is still busy.
 */
const questionsPerRun = 8;
/**
 * How long a connection waits before it tries again after the queue has rejected it. Its questions are not dropped, so
 * the client only sees slower answers.
 */
const retryDelayMs = 500;

/**
 * Decides when the next question on a TCP connection may be answered. While the agent is busy, the connection waits in
 * the agent's `FairQueue` as a single request, so that one client that sends many questions cannot starve the others.
 * The queue calls `run` or `reject`.
 */
export class TcpThrottle implements QueuedRequest {
	readonly client: string;
	/**
	 * The estimated memory used by the connection's waiting questions. It does not grow, because the socket is not read
	 * while they wait.
	 */
	readonly sizeBytes = 4 * 1024;
	readonly isVital = false;
	lastRunAtMs = Number.NEGATIVE_INFINITY;
	readonly #queue: FairQueue | undefined;
	readonly #clock: Clock;
	readonly #onReady: () => void;
	/** Number of questions that may be answered without consulting the queue. */
	#remainingQuestions = 0;
	/** Whether the connection is waiting in the queue, or waiting to try again after a rejection. */
	isWaiting = false;

	/** After `tryAcquire` has returned false, `onReady` is called when it is worth calling it again. */
	constructor(
		client: string,
		deps: { readonly queue?: FairQueue | undefined; readonly clock: Clock },
		onReady: () => void,
	) {
		this.client = client;
		this.#queue = deps.queue;
		this.#clock = deps.clock;
		this.#onReady = onReady;
	}

	/** Returns whether one question may be answered now. If not, the connection is queued. */
	tryAcquire(): boolean {
		if (this.isWaiting) return false;
		if (this.#remainingQuestions > 0) {
			this.#remainingQuestions--;
			return true;
		}

		if (this.#queue === undefined || this.#queue.canRunNow()) return true;
		this.isWaiting = true;
		this.#queue.enqueue(this);
		return false;
	}

	run(): void {
		this.isWaiting = false;
		this.#remainingQuestions = questionsPerRun;
		this.#onReady();
	}

	reject(): void {
		this.#clock.after(retryDelayMs, () => {
			this.isWaiting = false;
			this.#onReady();
		});
	}
}
