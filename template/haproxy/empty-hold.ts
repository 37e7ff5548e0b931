import type { Clock, Timer } from "../../lib/env/index.ts";

/**
 * Delays suspicious empty results for one service. An empty result with a lower index than an earlier one comes from an
 * agent that has lost its data, because it was restarted or restored from an old snapshot. The services will register
 * again soon, so the last known instances are kept until then. Likewise, an empty first result does not remove the
 * servers that HAProxy already has.
 */
export class EmptyHold {
	readonly #clock: Clock;
	readonly #holdMs: number;
	// The index of the last result that was accepted immediately. It is infinite before the first result if HAProxy
	// already has servers, so that an empty first result is held back too.
	#lastIndex: number;
	#hadInstances: boolean;
	#timer: Timer | undefined;

	constructor(clock: Clock, holdMs: number, hadServers: boolean) {
		this.#clock = clock;
		this.#holdMs = holdMs;
		this.#lastIndex = hadServers ? Number.POSITIVE_INFINITY : 0;
		this.#hadInstances = hadServers;
	}

	/**
	 * Handles a result with `count` instances. Normally it calls `accept` immediately and returns false. For a suspicious
	 * empty result it returns true, and calls `accept` after `holdMs` unless another result arrives first.
	 */
	holdOrAccept(count: number, index: number, accept: () => void): boolean {
		const deliver = () => {
			this.#hadInstances = count > 0;
			accept();
		};

		this.cancel();
		const mayHaveLostData = count === 0 && this.#hadInstances && index < this.#lastIndex;
		if (mayHaveLostData && this.#holdMs > 0) {
			this.#timer = this.#clock.after(this.#holdMs, deliver);
			return true;
		}

		this.#lastIndex = index;
		deliver();
		return false;
	}

	cancel(): void {
		this.#timer?.cancel();
		this.#timer = undefined;
	}
}
