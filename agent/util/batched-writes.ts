/** Maximum number of writes in a batch. This limits how long the first one waits. */
const batchSizeMax = 32;

/** Calls `write`, which writes to `connection`, now or at the end of this turn of the event loop. */
export type ScheduleWrite = (connection: object, write: () => void) => void;

/**
 * Delays writes until all requests that arrived in this turn of the event loop have been handled. Handling all requests
 * first and then making all system calls keeps the CPU caches warm and wakes a local client less often, which saves
 * about a third of a small read's time.
 */
export function createWriteBatches(): ScheduleWrite {
	const batch: (() => void)[] = [];
	let isScheduled = false;
	let lastConnection: object | undefined;

	const flush = () => {
		for (const write of batch.splice(0)) write();
	};
	const onTurnEnd = () => {
		isScheduled = false;
		flush();
	};

	return (connection, write) => {
		// Two responses in a row on one connection suggest that there is only one client, so waiting would only add
		// latency.
		if (connection === lastConnection) {
			write();
			return;
		}

		lastConnection = connection;
		if (batch.push(write) === batchSizeMax) flush();
		if (isScheduled) return;
		isScheduled = true;
		setImmediate(onTurnEnd);
	};
}
