/** Number of woken long polls that may respond before other tasks get a turn. One response takes up to 0.2 ms. */
const responsesPerTurn = 48;

/** Lets callers that were woken at the same time continue a few at a time. */
export interface Turns {
	/** Resolves when it is the caller's turn. */
	next(): Promise<void>;
}

export function createTurns(): Turns {
	let waiting: (() => void)[] = [];
	let scheduled = false;

	function run(): void {
		const batch = waiting.slice(0, responsesPerTurn);
		waiting = waiting.slice(responsesPerTurn);

		// The callers continue after this function has returned, and before the next immediate.
		for (const resume of batch) resume();

		scheduled = waiting.length > 0;
		if (scheduled) setImmediate(run);
	}

	return {
		next: () =>
			new Promise((resolve) => {
				waiting.push(resolve);
				if (scheduled) return;
				scheduled = true;
				setImmediate(run);
			}),
	};
}
