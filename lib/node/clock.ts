import type { Clock, Timer } from "../env/index.ts";

/** Maximum delay of `setTimeout` (2^31-1 ms, 24.8 days); with a longer one it would call back immediately. */
const delayMsMax = 0x7fff_ffff;

export const nodeClock: Clock = {
	nowMs: () => Date.now(),
	monotonicMs: () => performance.now(),
	after(delayMs, callback) {
		if (delayMs <= 0) return callSoon(callback);

		const dueMs = performance.now() + delayMs;
		let timeout: NodeJS.Timeout;
		// A delay that is too long for one timer is split into several.
		const arm = () => {
			const leftMs = dueMs - performance.now();
			timeout = leftMs > delayMsMax ? setTimeout(arm, delayMsMax) : setTimeout(callback, Math.max(0, leftMs));
		};
		arm();
		return { cancel: () => clearTimeout(timeout) };
	},
};

/**
 * Calls back once the events that have already arrived have been handled. `setTimeout` would wait for at least a
 * millisecond.
 */
function callSoon(callback: () => void): Timer {
	const immediate = setImmediate(callback);
	return { cancel: () => clearImmediate(immediate) };
}
