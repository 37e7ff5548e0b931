import type { Clock } from "../env/clock.ts";
import type { Steps } from "./steps.ts";

/** A value, or a promise for it if it takes a long time to compute. */
export type MaybePromise<Value> = Value | Promise<Value>;

/** Passes a value to `next`: synchronously if it is already available, otherwise when its promise resolves. */
export function andThen<Value, Next>(
	value: MaybePromise<Value>,
	next: (value: Value) => MaybePromise<Next>,
): MaybePromise<Next> {
	return value instanceof Promise ? value.then(next) : next(value);
}

/** The length of a time slice: how long a job may run before it yields to the event loop. */
const sliceMs = 2;
/**
 * The length of a job's first slice, which is long enough for most requests to finish. It runs synchronously in the
 * caller, so the fair queue that schedules HTTP requests charges its time to the client that sent the request.
 */
const firstSliceMs = 4;
/**
 * While other jobs are waiting, this caps the total time of all first slices in one turn of the event loop. One change
 * can wake many blocking queries, whose first slices would otherwise add up to a long stall.
 */
const firstSlicesMsMax = 20;

interface Job {
	/** Runs steps until `endMs`, and returns whether the job has finished. */
	readonly runSteps: (endMs: number) => boolean;
	/** The time that the job has spent in slices since it was queued. */
	usedMs: number;
}

interface JobQueue {
	readonly jobs: Set<Job>;
	/** The time spent on first slices in this turn of the event loop. */
	firstSlicesMs: number;
}

/** The jobs that are waiting for a slice. Each simulated machine has its own clock, and therefore its own queue. */
const queueByClock = new WeakMap<Clock, JobQueue>();

/**
 * Runs steps in short time slices, so that they do not block the event loop. Returns the result synchronously if one
 * slice is enough, and otherwise a promise. Each turn of the event loop runs one slice of the job that has used the
 * least time, so that short jobs are not held up by many jobs or by long ones.
 */
export function inSlices<Result>(steps: Steps<Result>, clock: Clock): MaybePromise<Result> {
	const first = steps.next();
	if (first.done === true) return first.value;

	// Run the first slice immediately, unless first slices have used up their budget for this turn. A queue exists only
	// while jobs are waiting.
	const queue = queueByClock.get(clock);
	if (queue === undefined || queue.firstSlicesMs < firstSlicesMsMax) {
		const startMs = clock.monotonicMs();
		const step = runUntil(steps, startMs + firstSliceMs, clock);
		if (queue !== undefined) queue.firstSlicesMs += clock.monotonicMs() - startMs;
		if (step.done === true) return step.value;
	}

	// The work is not finished, so queue the rest.
	return new Promise((resolve, reject) => {
		const runSteps = (endMs: number) => {
			try {
				const step = runUntil(steps, endMs, clock);
				if (step.done === true) resolve(step.value);
				return step.done === true;
			} catch (error) {
				reject(error);
				return true;
			}
		};
		schedule({ runSteps, usedMs: 0 }, clock);
	});
}

/**
 * Returns a pause function for async loops, which cannot be written as a `Steps` generator. Await the function in every
 * iteration: it returns immediately while the current slice lasts, and otherwise yields to the event loop.
 */
export function createSlicePause(clock: Clock): () => MaybePromise<void> {
	let endMs = clock.monotonicMs() + sliceMs;
	return () => {
		if (clock.monotonicMs() < endMs) return undefined;
		return new Promise((resolve) => {
			clock.after(0, () => {
				endMs = clock.monotonicMs() + sliceMs;
				resolve();
			});
		});
	};
}

/** Runs at least one step, and continues until the work is done or the clock reaches `endMs`. */
function runUntil<Result>(steps: Steps<Result>, endMs: number, clock: Clock): IteratorResult<undefined, Result> {
	for (;;) {
		const step = steps.next();
		if (step.done === true || clock.monotonicMs() >= endMs) return step;
	}
}

/** Queues a job, and starts running slices if no other job was waiting. */
function schedule(job: Job, clock: Clock): void {
	const queue = queueByClock.get(clock) ?? { jobs: new Set(), firstSlicesMs: 0 };
	if (!queueByClock.has(clock)) {
		queueByClock.set(clock, queue);
		clock.after(0, () => runSlice(queue, clock));
	}
	queue.jobs.add(job);
}

/** Runs one slice. If a job finishes early, the next job gets the remaining time. */
function runSlice(queue: JobQueue, clock: Clock): void {
	const { jobs } = queue;
	queue.firstSlicesMs = 0;

	let nowMs = clock.monotonicMs();
	const endMs = nowMs + sliceMs;
	while (nowMs < endMs) {
		const job = leastServed(jobs);
		if (job === undefined) break;
		const startMs = nowMs;
		if (job.runSteps(endMs)) jobs.delete(job);
		nowMs = clock.monotonicMs();
		job.usedMs += nowMs - startMs;
	}

	if (jobs.size > 0) clock.after(0, () => runSlice(queue, clock));
	else queueByClock.delete(clock);
}

/** Returns the job that has used the least time so far. */
function leastServed(jobs: ReadonlySet<Job>): Job | undefined {
	let least: Job | undefined;
	for (const job of jobs) {
		if (job.usedMs === 0) return job;
		if (least === undefined || job.usedMs < least.usedMs) least = job;
	}
	return least;
}
