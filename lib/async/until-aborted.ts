/**
 * Settles like `work`, or fails with `ABORT_ERR` once the signal is aborted. It is for libraries that accept a signal
 * but can still stay pending, as dockerode does if a connection ends in the middle of a response.
 */
export function untilAborted<Result>(work: Promise<Result>, signal: AbortSignal): Promise<Result> {
	return new Promise((resolve, reject) => {
		const abort = () => reject(Object.assign(new Error("the operation was aborted"), { code: "ABORT_ERR" }));
		if (signal.aborted) abort();
		signal.addEventListener("abort", abort, { once: true });
		void work.then(resolve, reject).finally(() => signal.removeEventListener("abort", abort));
	});
}
