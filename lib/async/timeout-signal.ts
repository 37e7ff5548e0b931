/** Maximum length of the steps in which the time-out is measured. */
const stepMsMax = 500;

/**
 * Returns a signal that is aborted together with `signal`, or after `timeoutMs`. Call `end` when the attempt is over.
 *
 * Only time in which this process could run is counted. If it was stopped for a while (by a machine that swaps, or a paused
 * container), the answer may have arrived long ago, and the peer is not to blame. So the time is measured in steps, and a step
 * that took too long still counts as one.
 *
 * `AbortSignal.any([signal, AbortSignal.timeout(...)])` cannot be used: Node 20 collects such signals as garbage although they
 * have listeners, so the time-out never happens. With a thousand hanging checks, no probe ended any more after some minutes.
 */
export function createLimit(signal: AbortSignal, timeoutMs: number): { readonly signal: AbortSignal; end(): void } {
	const controller = new AbortController();
	const abort = () => controller.abort(new Error("aborted"));
	let leftMs = timeoutMs;
	let timer: NodeJS.Timeout;
	const step = () => {
		const stepMs = Math.min(leftMs, timeoutMs / 4, stepMsMax);
		timer = setTimeout(() => {
			leftMs -= stepMs;
			if (leftMs <= 0) abort();
			else step();
		}, stepMs);
	};
	step();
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
