import type { Clock } from "../../lib/env/index.ts";
import type { FairQueue, QueuedRequest } from "../util/fair-queue/index.ts";

/**
 * Number of questions that one connection may have answered before other clients get their turn, while the agent is
 * busy.
 */
const questionsPerTurn = 8;
/**
 * How long a connection waits before it retries after the queue rejected it. Its client only notices slower answers.
 */
const retryDelayMs = 500;

/** Decides when the next question on a TCP connection may be answered. */
export class TcpTurns implements QueuedRequest {
	readonly client: string;
	/** An estimate for the questions that have arrived and are waiting. No more are read in the meantime. */
	readonly sizeBytes = 4 * 1024;
	readonly isVital = false;
	ranMs = Number.NEGATIVE_INFINITY;
	readonly #queue: FairQueue | undefined;
	readonly #clock: Clock;
	readonly #onTurn: () => void;
	/** Number of questions that may be answered without consulting the queue. */
	#allowed = 0;
	/** Whether the connection is waiting for its turn. */
	isWaiting = false;

	/** After `next` has returned false, `onTurn` is called when it is worth trying again. */
	constructor(
		client: string,
		deps: { readonly queue?: FairQueue | undefined; readonly clock: Clock },
		onTurn: () => void,
	) {
		this.client = client;
		this.#queue = deps.queue;
		this.#clock = deps.clock;
		this.#onTurn = onTurn;
	}

	/** Returns whether to answer a question now. */
	next(): boolean {
		if (this.isWaiting) return false;
		if (this.#allowed > 0) {
			this.#allowed--;
			return true;
		}

		if (this.#queue === undefined || this.#queue.isFree()) return true;
		this.isWaiting = true;
		this.#queue.enter(this);
		return false;
	}

	run(): void {
		this.isWaiting = false;
		this.#allowed = questionsPerTurn;
		this.#onTurn();
	}

	refuse(): void {
		this.#clock.after(retryDelayMs, () => {
			this.isWaiting = false;
			this.#onTurn();
		});
	}
}
