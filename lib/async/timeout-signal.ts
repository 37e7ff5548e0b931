/** The maximum length of the steps in which the timeout is measured. */
const stepMsMax = 500;

/**
 * Returns a signal that is aborted when `signal` is, or after `timeoutMs`. Call `end` when the operation is over, to
 * release the timer.
 *
 * Only time during which this process could run is counted. If it was suspended for a while (the machine was swapping,
 * or the container was paused), the response may have arrived long ago, and the peer is not to blame. The timeout is
 * therefore a chain of short timers, and a timer that fires late counts only with its nominal length.
 *
 * `AbortSignal.any([signal, AbortSignal.timeout(...)])` cannot be used: Node 20 garbage-collects such signals even if
 * they have listeners, so the timeout never fires. With a thousand hanging checks, probes would stop timing out within
 * minutes.
 */
export function createTimeoutSignal(
	signal: AbortSignal,
	timeoutMs: number,
): { readonly signal: AbortSignal; end(): void } {
	const controller = new AbortController();
	const abort = () => controller.abort(new Error("aborted"));

	let remainingMs = timeoutMs;
	let timer: NodeJS.Timeout;
	const scheduleStep = () => {
		const stepMs = Math.min(remainingMs, timeoutMs / 4, stepMsMax);
		timer = setTimeout(() => {
			remainingMs -= stepMs;
			if (remainingMs <= 0) abort();
			else scheduleStep();
		}, stepMs);
	};
	scheduleStep();

	if (signal.aborted) abort();
	signal.addEventListener("abort", abort, { once: true });

	return {
		signal: controller.signal,
		end() {
			clearTimeout(timer);
			signal.removeEventListener("abort", abort);
		},
	};
}
