/** The receiver is asked after this many messages whether it has received them. */
const messagesPerQuestion = 64;
/** The backlog is full while this many questions are open. */
const questionsMax = 4;

interface BacklogParts {
	/** Sends a question after the messages. `caughtUp` has to be called with its answer. */
	readonly ask: () => void;
	readonly setFull: (isFull: boolean) => void;
}

/**
 * Counts the messages that another thread has not received yet. Node queues any number of them, so a faster sender would fill the memory and block the receiver's
 * event loop.
 */
export class Backlog {
	readonly #parts: BacklogParts;
	#messages = 0;
	#questions = 0;

	constructor(parts: BacklogParts) {
		this.#parts = parts;
	}

	sent(): void {
		if (++this.#messages % messagesPerQuestion !== 0) return;
		this.#parts.ask();
		this.#parts.setFull(++this.#questions >= questionsMax);
	}

	caughtUp(): void {
		this.#parts.setFull(--this.#questions >= questionsMax);
	}
}
