import type { Clock } from "../../lib/env/index.ts";
import type { FairQueue, QueuedRequest } from "../util/fair-queue/index.ts";

/** Number of questions on a connection that are answered before other clients have their turn, while the agent is busy. */
const questionsPerTurn = 8;
/** A connection that the queue refuses tries again after this time. Its client notices only that the answers take longer. */
const restMs = 500;

/** Decides when the next question on a TCP connection may be answered. */
export class TcpTurns implements QueuedRequest {
	readonly client: string;
	/** The questions that have arrived and wait. Nothing more is read meanwhile. */
	readonly sizeBytes = 4 * 1024;
	readonly isVital = false;
	ranMs = Number.NEGATIVE_INFINITY;
	readonly #queue: FairQueue | undefined;
	readonly #clock: Clock;
	readonly #onTurn: () => void;
	/** Number of questions that may be answered without a look at the queue. */
	#allowed = 0;
	/** Whether the connection waits for its turn. */
	isWaiting = false;

	/** `onTurn` is called after `next` has returned false, when it is worth another try. */
	constructor(
		client: string,
		parts: { readonly queue?: FairQueue | undefined; readonly clock: Clock },
		onTurn: () => void,
	) {
		this.client = client;
		this.#queue = parts.queue;
		this.#clock = parts.clock;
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
		this.#clock.after(restMs, () => {
			this.isWaiting = false;
			this.#onTurn();
		});
	}
}
