/**
 * A queue that limits how many processes start at the same time. Starting a process blocks the event loop for a few
 * milliseconds, and hundreds of new processes leave no CPU time for the program that started them. So any code that may
 * start many processes first acquires a slot here.
 */
export interface ProcessStartQueue {
	/**
	 * Resolves when a slot is free and a process may be started. Call the returned function to release the slot once the
	 * process has exited; additional calls have no effect.
	 */
	acquire(): Promise<() => void>;
}

/**
 * A slot is released after this time even if its process is still running, so that slow processes do not delay the
 * others.
 */
const slotMsMax = 100;

export function createProcessStartQueue(concurrencyMax: number): ProcessStartQueue {
	const waiting: (() => void)[] = [];
	let slotsInUse = 0;
	let isPaused = false;

	/** Starts at most one process per event loop iteration, so that requests are handled in between. */
	function startNext(): void {
		if (isPaused || slotsInUse >= concurrencyMax) return;
		const start = waiting.shift();
		if (start === undefined) return;

		slotsInUse++;
		isPaused = true;
		setImmediate(() => {
			isPaused = false;
			startNext();
		});
		start();
	}

	return {
		acquire: () =>
			new Promise((resolve) => {
				waiting.push(() => {
					let isHeld = true;
					const release = () => {
						if (!isHeld) return;
						isHeld = false;
						clearTimeout(timer);
						slotsInUse--;
						startNext();
					};

					const timer = setTimeout(release, slotMsMax);
					resolve(release);
				});
				startNext();
			}),
	};
}

/** The queue for all processes that the agent starts for checks and watches. */
export const processStartQueue = createProcessStartQueue(4);
