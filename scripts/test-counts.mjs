// Reads the numbers of passed, failed and skipped tests from the output of a step.

/** Reads `N passed, N failed[, N skipped]`, the last line of the replays and of lint.sh. */
export function plainCounts(text) {
	const lines = [...text.matchAll(/(\d+) passed, (\d+) failed(?:, (\d+) skipped)?/g)];
	const last = lines.at(-1);
	return last && { passed: Number(last[1]), failed: Number(last[2]), skipped: Number(last[3] ?? 0) };
}

/** Reads vitest's `Tests  1 failed | 41 passed | 2 skipped (44)`. A file that cannot be loaded counts as one failure. */
export function vitestCounts(text) {
	const count = (line, word) => Number(new RegExp(`(\\d+) ${word}`).exec(line)?.[1] ?? 0);
	const tests = /^\s*Tests\s+(.*)$/m.exec(text)?.[1];
	const files = /^\s*Test Files\s+(.*)$/m.exec(text)?.[1] ?? "";
	if (tests === undefined) return undefined;
	const failed = count(tests, "failed");
	return {
		passed: count(tests, "passed"),
		failed: failed === 0 ? count(files, "failed") : failed,
		skipped: count(tests, "skipped"),
	};
}
