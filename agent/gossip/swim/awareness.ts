/**
 * This member's estimate of its own health (Lifeguard), where 0 is healthy. The higher the score, the more time it
 * gives other members to reply.
 */
export class Awareness {
	readonly #scoreMax: number;
	#score = 0;

	/** Scores range from 0 to `limit` - 1. */
	constructor(limit: number) {
		this.#scoreMax = Math.max(0, limit - 1);
	}

	get score(): number {
		return this.#score;
	}

	apply(delta: number): void {
		this.#score = Math.min(this.#scoreMax, Math.max(0, this.#score + delta));
	}

	scaleMs(timeoutMs: number): number {
		return timeoutMs * (this.#score + 1);
	}
}
