import type { MaybePromise } from "../../lib/async/in-slices.ts";
import type { Clock, Random, Timer } from "../../lib/env/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import type { EndSignal, ReadOptions } from "../endpoints/index.ts";
import { type QueryResult, WatchSet } from "../state/index.ts";
import { createDeadlines, type Deadlines, type DeadlineWaiter } from "../util/deadlines.ts";

/**
 * The maximum number of blocking queries that may wait at the same time. Any more are rejected with `WAITERS_TOO_MANY`.
 */
const waitersMaxDefault = 100_000;

/**
 * Up to a sixteenth of the wait time is added at random, so that queries that started together do not return together.
 */
const jitterDivisor = 16;

/** Reads from the state, and adds the data that the result depends on to `watchSet`. */
type Read<Value> = (watchSet: WatchSet | undefined) => MaybePromise<QueryResult<Value>>;

interface BlockingQueries {
	/**
	 * Calls `read`, and repeats it after every change until the result's index is above `minIndex`. After `maxWaitMs`
	 * (plus random jitter of up to a sixteenth), returns the latest result. If `minIndex` is 0, reads only once. If
	 * `notes` is set, it receives the watches for the data that the result depends on, so that the caller can cache the
	 * result.
	 *
	 * Fails with `WAIT_ABORTED` when `signal` is aborted, and with `WAITERS_TOO_MANY` if too many queries are already
	 * waiting.
	 */
	run<Value>(
		read: Read<Value>,
		options: Pick<ReadOptions, "minIndex" | "maxWaitMs" | "signal" | "notes">,
	): MaybePromise<QueryResult<Value>>;
	/** Returns the number of queries that are waiting. */
	waiting(): number;
}

export function createBlockingQueries(options: {
	readonly clock: Clock;
	readonly random: Random;
	readonly waitersMax?: number;
}): BlockingQueries {
	const { clock, random, waitersMax = waitersMaxDefault } = options;
	const deadlines = createDeadlines(clock);
	let waiting = 0;
	const onEnd = () => {
		waiting--;
	};

	return {
		run(read, { minIndex, maxWaitMs, signal, notes }) {
			if (minIndex === 0) return read(notes);

			const watchSet = new WatchSet();
			const firstResult = read(watchSet);
			if (!(firstResult instanceof Promise) && firstResult.index > minIndex) {
				notes?.copy(watchSet);
				return firstResult;
			}

			if (waiting >= waitersMax) {
				throw new DiscoError(
					"WAITERS_TOO_MANY",
					`too many blocking queries are waiting (limit: ${waiting}); read without ?index, or use another server`,
					{ retryable: true },
				);
			}

			waiting++;
			const jitterMs = (random.next() * maxWaitMs) / jitterDivisor;
			const waitMs = maxWaitMs + jitterMs;
			return new Promise((resolve, reject) => {
				new WaitingQuery({ read, minIndex, signal, notes, onEnd, resolve, reject }).begin(watchSet, firstResult, {
					deadlines,
					waitMs,
				});
			});
		},
		waiting: () => waiting,
	};
}

interface WaitDependencies<Value> {
	readonly read: Read<Value>;
	readonly minIndex: number;
	readonly signal: EndSignal | undefined;
	/** Receives the watches that the returned result depends on. */
	readonly notes: WatchSet | undefined;
	readonly onEnd: () => void;
	readonly resolve: (result: QueryResult<Value>) => void;
	readonly reject: (error: unknown) => void;
}

/**
 * A blocking query that is waiting after its first read. There may be thousands of these, so the state is kept in one
 * object instead of in closures, to save memory.
 */
class WaitingQuery<Value> implements DeadlineWaiter {
	readonly #deps: WaitDependencies<Value>;
	#timer: Timer | undefined;
	/** Stops watching for changes. */
	#stopWatching: (() => void) | undefined;
	/** The latest result; undefined until the first read has finished. */
	#lastResult: QueryResult<Value> | undefined;
	/** Collects the data that the latest read depends on. */
	#watchSet: WatchSet | undefined;
	// Whether an asynchronous read is in progress.
	#isReading = false;
	// Whether the watched data has changed since the latest read began.
	#hasChanged = false;
	// Whether the wait time has run out.
	#isTimedOut = false;
	#isFinished = false;

	constructor(deps: WaitDependencies<Value>) {
		this.#deps = deps;
	}

	begin(
		watchSet: WatchSet,
		firstResult: MaybePromise<QueryResult<Value>>,
		limit: { readonly deadlines: Deadlines; readonly waitMs: number },
	): void {
		const { signal } = this.#deps;
		this.#timer = limit.deadlines.add(this, limit.waitMs);

		signal?.addEventListener("abort", this.#onAbort, { once: true });
		if (signal?.aborted === true) this.#onAbort();
		else this.#trackRead(firstResult, watchSet);
	}

	/**
	 * Called when the wait time has run out. Returns the latest result, unless a read is in progress that will provide a
	 * newer one.
	 */
	onDue(): void {
		this.#isTimedOut = true;
		if (!this.#isReading && this.#lastResult !== undefined) this.#resolveWith(this.#lastResult);
	}

	readonly #onChange = (): void => {
		this.#hasChanged = true;
		if (!this.#isReading) this.#readAgain();
	};

	readonly #onAbort = (): void => {
		if (this.#finish()) this.#deps.reject(new DiscoError("WAIT_ABORTED", "the wait was aborted", { retryable: true }));
	};

	#readAgain(): void {
		try {
			const watchSet = new WatchSet();
			this.#trackRead(this.#deps.read(watchSet), watchSet);
		} catch (error) {
			this.#fail(error);
		}
	}

	/**
	 * Handles the result of a read. If the read is asynchronous, starts watching its data before it finishes, so that no
	 * change is missed.
	 */
	#trackRead(reading: MaybePromise<QueryResult<Value>>, watchSet: WatchSet): void {
		this.#hasChanged = false;
		this.#watchSet = watchSet;
		if (!(reading instanceof Promise)) {
			this.#handleResult(reading, watchSet);
			return;
		}

		this.#isReading = true;
		this.#stopWatching = watchSet.wait(this.#onChange);
		reading.then(
			(result) => {
				this.#isReading = false;
				if (!this.#isFinished) this.#handleResult(result, undefined);
			},
			(error: unknown) => this.#fail(error),
		);
	}

	/**
	 * Ends the wait if this is the result that the client is waiting for; otherwise waits for the next change. `watchSet`
	 * is undefined after an asynchronous read, because `#trackRead` has already started watching it.
	 */
	#handleResult(result: QueryResult<Value>, watchSet: WatchSet | undefined): void {
		const previous = this.#lastResult;
		this.#lastResult = result;

		// The index only goes backwards when a snapshot is restored. The client then has to start again from the current
		// state.
		const indexDecreased = previous !== undefined && result.index < previous.index;
		if (result.index > this.#deps.minIndex || indexDecreased || this.#isTimedOut) this.#resolveWith(result);
		else if (watchSet !== undefined) this.#stopWatching = watchSet.wait(this.#onChange);
		else if (this.#hasChanged) this.#readAgain();
	}

	#resolveWith(result: QueryResult<Value>): void {
		if (!this.#finish()) return;
		if (this.#watchSet !== undefined) this.#deps.notes?.copy(this.#watchSet);
		this.#deps.resolve(result);
	}

	#fail(error: unknown): void {
		if (this.#finish()) this.#deps.reject(error);
	}

	/** Ends the wait and releases its resources. Returns false if it had already ended. */
	#finish(): boolean {
		if (this.#isFinished) return false;
		this.#isFinished = true;

		this.#stopWatching?.();
		this.#timer?.cancel();
		this.#deps.signal?.removeEventListener("abort", this.#onAbort);
		this.#deps.onEnd();
		return true;
	}
}
