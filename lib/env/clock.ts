/** A scheduled callback. `cancel` can be called several times, and does nothing once the callback has run. */
export interface Timer {
	cancel(): void;
}

export interface Clock {
	/**
	 * Returns the wall-clock time in milliseconds since the Unix epoch. It can jump, so use it only for timestamps that
	 * are displayed or stored.
	 */
	nowMs(): number;
	/**
	 * Returns milliseconds since an arbitrary start. It never goes backwards, so use it for all intervals and timeouts.
	 */
	monotonicMs(): number;
	/** Calls `callback` once after `delayMs` (0 or more). */
	after(delayMs: number, callback: () => void): Timer;
}
