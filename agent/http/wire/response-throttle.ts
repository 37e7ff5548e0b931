/** Number of woken blocking queries that may respond in one turn of the event loop. One response takes up to 0.2 ms. */
const responsesPerTurn = 48;

/**
 * Lets blocking queries that were woken by the same change respond a few at a time, so that thousands of them do not
 * block the event loop.
 */
export interface ResponseThrottle {
	/** Resolves when the caller may respond. */
	next(): Promise<void>;
}

export function createResponseThrottle(): ResponseThrottle {
	let waiting: (() => void)[] = [];
	let isScheduled = false;

	function resumeBatch(): void {
		const batch = waiting.slice(0, responsesPerTurn);
		waiting = waiting.slice(responsesPerTurn);

		// This only resolves promises. The callers continue as microtasks, which all run before the next batch.
		for (const resume of batch) resume();

		isScheduled = waiting.length > 0;
		if (isScheduled) setImmediate(resumeBatch);
	}

	return {
		next: () =>
			new Promise((resolve) => {
				waiting.push(resolve);
				if (isScheduled) return;
				isScheduled = true;
				setImmediate(resumeBatch);
			}),
	};
}
