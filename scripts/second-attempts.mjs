// Tests that start real programs can fail because the other lanes leave them too little processor time. Their second attempt therefore runs
// alone, after all lanes. It repeats a whole file or replay, because its tests can depend on each other.

/** More failed files than this are not caused by a busy machine. */
const filesMax = 12;

/** Returns the files that failed in the output of vitest. Returns none if repeating files would not cover the failure. */
export function filesToRepeat(output) {
	const hasOtherErrors = /^\s*Errors\s+\d+ error/m.test(output);
	const failedCount = Number(/^\s*Test Files\s+(\d+) failed/m.exec(output)?.[1] ?? 0);
	const files = new Set([...output.matchAll(/^ FAIL {2}\|\w+\| (\S+\.test\.ts)/gm)].map(([, file]) => file));
	return hasOtherErrors || files.size !== failedCount || files.size > filesMax ? [] : [...files];
}

/**
 * Runs the attempts that repeat a failed step one after the other, and returns the step's counts. Each attempt resolves with its own counts, or with
 * undefined if it could not run. The step has passed if all of them have.
 */
export async function afterSecondAttempts(first, attempts) {
	let hasPassed = attempts.length > 0;
	for (const attempt of attempts) if ((await attempt())?.failed !== 0) hasPassed = false;
	return hasPassed ? { ...first, passed: first.passed + first.failed, failed: 0 } : first;
}
