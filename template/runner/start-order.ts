import type { Clock, Timer } from "../../lib/env/index.ts";

/**
 * The maximum number of concurrent initial reads: enough to keep the agent busy, but few enough to reuse keep-alive
 * connections.
 */
const initialReadsMax = 64;
/** Number of blocking reads that start together, and the pause between these batches. */
const batchSize = 32;
const batchPauseMs = 5;
/**
 * How long the last batch of initial reads counts as busy after it has started. Most agents respond within this time.
 */
const lastBatchBusyMs = 50;
/** After this time, blocking reads start even if the initial reads of other watches are still in progress. */
const longestWaitMs = 500;

/**
 * Orders the reads when thousands of watches start. Each watch makes an initial read, which returns immediately,
 * followed by blocking reads, which wait for a change.
 *
 * Initial reads go first, because nothing can be rendered until all of them have returned, and each blocking read
 * occupies a connection that they could otherwise reuse.
 */
export interface StartOrder {
	/**
	 * Runs an initial read, after waiting in a queue if too many are in progress. A `joined` read is combined with others
	 * into one request, so it needs no connection of its own and skips the queue.
	 */
	runInitialRead<T>(read: () => Promise<T>, joined?: boolean): Promise<T>;
	/**
	 * Resolves when blocking reads may start: when no initial read is in progress, or after half a second at the latest.
	 * Callers are released in batches.
	 */
	waitToStartBlocking(): Promise<void>;
	/** Returns whether initial reads are still queued, or the last of them have only just started. */
	isBusy(): boolean;
	/** Stops ordering reads, so that all of them can start immediately. */
	close(): void;
}

export function createStartOrder(clock: Clock): StartOrder {
	const queuedInitialReads: (() => void)[] = [];
	const queuedBlockingReads: (() => void)[] = [];
	let initialReadsInProgress = 0;
	let lastBeganAtMs = Number.NEGATIVE_INFINITY;
	let timer: Timer | undefined;
	let closed = false;

	function releaseBatch(): void {
		timer = undefined;
		for (const resume of queuedBlockingReads.splice(0, closed ? queuedBlockingReads.length : batchSize)) resume();
		if (queuedBlockingReads.length > 0) timer = clock.after(batchPauseMs, releaseBatch);
	}

	function initialReadEnded(): void {
		initialReadsInProgress--;
		const next = queuedInitialReads.shift();
		if (next !== undefined && queuedInitialReads.length === 0) lastBeganAtMs = clock.monotonicMs();
		next?.();

		if (initialReadsInProgress > 0 || queuedBlockingReads.length === 0) return;
		timer?.cancel();
		timer = clock.after(batchPauseMs, releaseBatch);
	}

	return {
		async runInitialRead(read, joined = false) {
			if (joined) lastBeganAtMs = clock.monotonicMs();
			else if (initialReadsInProgress >= initialReadsMax && !closed)
				await new Promise<void>((resolve) => queuedInitialReads.push(resolve));

			initialReadsInProgress++;
			try {
				return await read();
			} finally {
				initialReadEnded();
			}
		},
		waitToStartBlocking() {
			if (closed || (initialReadsInProgress === 0 && queuedBlockingReads.length === 0)) return Promise.resolve();
			timer ??= clock.after(longestWaitMs, releaseBatch);
			return new Promise((resolve) => queuedBlockingReads.push(resolve));
		},
		isBusy: () =>
			queuedInitialReads.length > 0 ||
			(initialReadsInProgress > 0 && clock.monotonicMs() < lastBeganAtMs + lastBatchBusyMs),
		close() {
			closed = true;
			timer?.cancel();
			releaseBatch();
			for (const resume of queuedInitialReads.splice(0)) resume();
		},
	};
}
