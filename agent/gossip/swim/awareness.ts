/**
 * This member's estimate of its own health, from the Lifeguard extensions to SWIM. The score is 0 when healthy. It
 * rises when this member's probes fail or others suspect it, which suggests that it is itself slow. The higher the
 * score, the more time it gives other members to reply, so that it does not accuse healthy ones.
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

	/** Adds `delta` to the score, within its range. */
	apply(delta: number): void {
		this.#score = Math.min(this.#scoreMax, Math.max(0, this.#score + delta));
	}

	/** Returns the timeout, lengthened according to the score. */
	scaleMs(timeoutMs: number): number {
		return timeoutMs * (this.#score + 1);
	}
}
