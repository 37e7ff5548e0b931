import type { Steps } from "../steps.ts";

/** Steps run for this long before the event loop gets its turn. */
const sliceMs = 4;

interface Job {
	/** Runs a slice, and returns whether the job has ended. */
	readonly proceed: () => boolean;
	usedMs: number;
}

const jobs = new Set<Job>();

/**
 * Runs steps so that they do not block the event loop. Returns their result immediately if one slice is enough, and otherwise a promise. Each turn of
 * the loop runs one slice, of the job that has had the least time, so that neither many jobs nor long ones delay the short ones.
 */
export function inSlices<Result>(steps: Steps<Result>): Result | Promise<Result> {
	const first = steps.next();
	if (first.done === true) return first.value;
	const slice = runSlice(steps);
	if (slice.done === true) return slice.value;
	return new Promise((resolve, reject) => {
		const proceed = () => {
			try {
				const step = runSlice(steps);
				if (step.done === true) resolve(step.value);
				return step.done === true;
			} catch (error) {
				reject(error);
				return true;
			}
		};
		if (jobs.size === 0) setImmediate(runNext);
		jobs.add({ proceed, usedMs: 0 });
	});
}

function runSlice<Result>(steps: Steps<Result>): IteratorResult<undefined, Result> {
	const endMs = performance.now() + sliceMs;
	for (;;) {
		const step = steps.next();
		if (step.done === true || performance.now() >= endMs) return step;
	}
}

function runNext(): void {
	let next: Job | undefined;
	for (const job of jobs) if (next === undefined || job.usedMs < next.usedMs) next = job;
	if (next === undefined) return;
	const startMs = performance.now();
	if (next.proceed()) jobs.delete(next);
	next.usedMs += performance.now() - startMs;
	if (jobs.size > 0) setImmediate(runNext);
}
