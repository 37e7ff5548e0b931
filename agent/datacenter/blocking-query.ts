import type { MaybeLater } from "../../lib/async/in-slices.ts";
import type { Clock, Random, Timer } from "../../lib/env/index.ts";
import { DiscoError } from "../../lib/errors.ts";
import type { EndSignal, ReadOptions } from "../endpoints/index.ts";
import { type QueryResult, WatchSet } from "../state/index.ts";
import { createDeadlines, type Deadlines, type Waiting } from "../util/deadlines.ts";

/**
 * The maximum number of blocking queries that may wait at the same time. Any more are rejected with `WAITERS_TOO_MANY`.
 */
const waitersMaxDefault = 100_000;

/**
 * Up to a sixteenth of the wait time is added at random, so that queries that started together do not return together.
 */
const jitterPart = 16;

type Read<Value> = (watchSet: WatchSet | undefined) => MaybeLater<QueryResult<Value>>;

interface BlockingQueries {
	/**
	 * Calls `read`, and repeats it after every change until the result's index is above `minIndex`. After `maxWaitMs`
	 * (plus random jitter of up to a sixteenth), returns the latest result. If `minIndex` is 0, reads only once.
	 *
	 * Fails with `WAIT_ABORTED` when `signal` is aborted, and with `WAITERS_TOO_MANY` if too many queries are already
	 * waiting.
	 */
	run<Value>(
		read: Read<Value>,
		options: Pick<ReadOptions, "minIndex" | "maxWaitMs" | "signal" | "notes">,
	): MaybeLater<QueryResult<Value>>;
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
			const first = read(watchSet);
			if (!(first instanceof Promise) && first.index > minIndex) {
				notes?.copy(watchSet);
				return first;
			}

			if (waiting >= waitersMax) {
				throw new DiscoError(
					"WAITERS_TOO_MANY",
					`${waiting} blocking queries are waiting, which is the limit; read without ?index, or use another server`,
					{ retryable: true },
				);
			}

			waiting++;
			const jitterMs = (random.next() * maxWaitMs) / jitterPart;
			const waitMs = maxWaitMs + jitterMs;
			return new Promise((resolve, reject) => {
				new Wait({ read, minIndex, signal, notes, onEnd, resolve, reject }).begin(watchSet, first, {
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
 * A blocking query after its first read. There may be thousands of these, so each one is a single object that allocates
 * little else.
 */
class Wait<Value> implements Waiting {
	readonly #deps: WaitDependencies<Value>;
	#timer: Timer | undefined;
	/** Stops watching for changes. */
	#endWatch: (() => void) | undefined;
	/** The latest result; undefined until the first read has finished. */
	#last: QueryResult<Value> | undefined;
	/** Collects the data that the latest read depends on. */
	#watchSet: WatchSet | undefined;
	#isReading = false;
	#hasChanged = false;
	#isDue = false;
	#isOver = false;

	constructor(deps: WaitDependencies<Value>) {
		this.#deps = deps;
	}

	begin(
		watchSet: WatchSet,
		first: MaybeLater<QueryResult<Value>>,
		limit: { readonly deadlines: Deadlines; readonly waitMs: number },
	): void {
		const { signal } = this.#deps;
		this.#timer = limit.deadlines.add(this, limit.waitMs);

		signal?.addEventListener("abort", this.#onAbort, { once: true });
		if (signal?.aborted === true) this.#onAbort();
		else this.#take(first, watchSet);
	}

	onDue(): void {
		this.#isDue = true;
		if (!this.#isReading && this.#last !== undefined) this.#end(this.#last);
	}

	readonly #onChange = (): void => {
		this.#hasChanged = true;
		if (!this.#isReading) this.#readAgain();
	};

	readonly #onAbort = (): void => {
		if (this.#over()) this.#deps.reject(new DiscoError("WAIT_ABORTED", "the wait was aborted", { retryable: true }));
	};

	#readAgain(): void {
		try {
			const watchSet = new WatchSet();
			this.#take(this.#deps.read(watchSet), watchSet);
		} catch (error) {
			this.#fail(error);
		}
	}

	/**
	 * Handles the result of a read. If the read is asynchronous, watches its data in the meantime, so that no change is
	 * missed.
	 */
	#take(reading: MaybeLater<QueryResult<Value>>, watchSet: WatchSet): void {
		this.#hasChanged = false;
		this.#watchSet = watchSet;
		if (!(reading instanceof Promise)) {
			this.#judge(reading, watchSet);
			return;
		}

		this.#isReading = true;
		this.#endWatch = watchSet.wait(this.#onChange);
		reading.then(
			(result) => {
				this.#isReading = false;
				if (!this.#isOver) this.#judge(result, undefined);
			},
			(error: unknown) => this.#fail(error),
		);
	}

	/**
	 * Ends the wait if this is the result that the client is waiting for; otherwise waits for the next change. `watchSet`
	 * is undefined if it is already being watched.
	 */
	#judge(result: QueryResult<Value>, watchSet: WatchSet | undefined): void {
		const before = this.#last;
		this.#last = result;

		// The index only goes backwards when a snapshot is restored. The client then has to start again from the current
		// state.
		const wentBack = before !== undefined && result.index < before.index;
		if (result.index > this.#deps.minIndex || wentBack || this.#isDue) this.#end(result);
		else if (watchSet !== undefined) this.#endWatch = watchSet.wait(this.#onChange);
		else if (this.#hasChanged) this.#readAgain();
	}

	#end(result: QueryResult<Value>): void {
		if (!this.#over()) return;
		if (this.#watchSet !== undefined) this.#deps.notes?.copy(this.#watchSet);
		this.#deps.resolve(result);
	}

	#fail(error: unknown): void {
		if (this.#over()) this.#deps.reject(error);
	}

	/** Ends the wait and releases its resources. Returns false if it had already ended. */
	#over(): boolean {
		if (this.#isOver) return false;
		this.#isOver = true;

		this.#endWatch?.();
		this.#timer?.cancel();
		this.#deps.signal?.removeEventListener("abort", this.#onAbort);
		this.#deps.onEnd();
		return true;
	}
}
