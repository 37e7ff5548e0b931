import { afterOtherTasks } from "./after-others.ts";

/**
 * Number of responses that may encode a slice in one turn of the event loop. Each slice takes about two milliseconds.
 */
const slicesPerTurn = 2;
/**
 * Maximum total size of the responses that are being encoded or compressed. Above this limit, only the oldest response
 * continues, so that it finishes and frees its memory.
 */
const encodedBytesMax = 256 * 1024 * 1024;

/**
 * Decides which of the large responses may encode their next slice, in round-robin order. If each one encoded a slice
 * in every turn of the event loop, many responses would block the loop, and together they could exhaust the memory.
 */
export class EncodingScheduler {
	readonly #bytesMax: number;
	/** The number of bytes that each response has encoded so far, oldest response first. */
	readonly #sizes = new Map<object, number>();
	/** The callbacks that resume the waiting responses, in the order in which they will run. */
	readonly #waiting = new Map<object, () => void>();
	#bytes = 0;
	#isScheduled = false;

	constructor(bytesMax = encodedBytesMax) {
		this.#bytesMax = bytesMax;
	}

	/**
	 * Resolves when the response may encode its next slice. `bytes` is the size of the previous slice. Call `end` when
	 * the response is complete.
	 */
	next(response: object, bytes: number): Promise<void> {
		this.#bytes += bytes;
		this.#sizes.set(response, (this.#sizes.get(response) ?? 0) + bytes);
		return new Promise((resolve) => {
			this.#waiting.set(response, resolve);
			this.#schedule();
		});
	}

	end(response: object): void {
		this.#bytes -= this.#sizes.get(response) ?? 0;
		this.#sizes.delete(response);
		this.#schedule();
	}

	#schedule(): void {
		if (this.#isScheduled || this.#waiting.size === 0) return;
		this.#isScheduled = true;
		afterOtherTasks(this.#run);
	}

	readonly #run = (): void => {
		this.#isScheduled = false;
		const isFull = this.#bytes >= this.#bytesMax;
		const chosen = isFull ? [...this.#sizes.keys()].slice(0, 1) : [...this.#waiting.keys()].slice(0, slicesPerTurn);

		let resumedCount = 0;
		for (const response of chosen) {
			const resolve = this.#waiting.get(response);
			if (resolve === undefined) continue;
			this.#waiting.delete(response);
			resolve();
			resumedCount++;
		}

		// If no response was resumed, the oldest one is being compressed. Its call of `end` schedules the next run.
		if (resumedCount > 0) this.#schedule();
	};
}
