/**
 * A queue that limits how many processes start at the same time. Starting a process blocks the event loop for a few
 * milliseconds, and hundreds of new processes leave no CPU time for the program that started them. So any code that may
 * start many processes first acquires a slot here.
 */
export interface ProcessTurns {
	/**
	 * Resolves when a slot is free and a process may be started. Call the returned function to release the slot once the
	 * process has exited; additional calls have no effect.
	 */
	next(): Promise<() => void>;
}

/**
 * A slot is released after this time even if its process is still running, so that slow processes do not delay the
 * others.
 */
const heldMsMax = 100;

export function createProcessTurns(concurrencyMax: number): ProcessTurns {
	const waiting: (() => void)[] = [];
	let started = 0;
	let isPaused = false;

	/** Starts at most one process per event loop iteration, so that requests are handled in between. */
	function startNext(): void {
		if (isPaused || started >= concurrencyMax) return;
		const start = waiting.shift();
		if (start === undefined) return;

		started++;
		isPaused = true;
		setImmediate(() => {
			isPaused = false;
			startNext();
		});
		start();
	}

	return {
		next: () =>
			new Promise((resolve) => {
				waiting.push(() => {
					let isHeld = true;
					const release = () => {
						if (!isHeld) return;
						isHeld = false;
						clearTimeout(timer);
						started--;
						startNext();
					};

					const timer = setTimeout(release, heldMsMax);
					resolve(release);
				});
				startNext();
			}),
	};
}

/** The queue for all processes that the agent starts for checks and watches. */
export const processTurns = createProcessTurns(4);
