// Decides whether a lane has passed.

/** The outcome of a test file, as scripts/test/reporter.ts writes it. */
export interface FileResult {
	readonly file: string;
	readonly seconds: number;
	/** Whether the file could not be loaded, or one of its hooks has failed. */
	readonly isBroken: boolean;
	readonly tests: readonly {
		readonly name: string;
		readonly state: "passed" | "failed" | "skipped" | "pending";
		readonly mayRetry: boolean;
	}[];
}

export interface Outcome {
	readonly passed: number;
	/** One line for each failure. */
	readonly failures: readonly string[];
	readonly skipped: readonly string[];
}

export interface LaneRun {
	/** The files that had to run. */
	readonly files: readonly string[];
	readonly results: readonly FileResult[];
	readonly exitCode: number;
}

/** Counts the tests of a lane. Everything other than a passed test and a permitted skip is a failure. */
export function judge({ files, results, exitCode }: LaneRun, maySkip: boolean): Outcome {
	let passed = 0;
	const failures: string[] = [];
	const skipped: string[] = [];

	for (const file of files) {
		const result = results.find((each) => each.file === file);
		if (result === undefined) failures.push(`${file} did not run`);
		else if (result.isBroken) failures.push(`${file} failed outside of its tests`);
		else if (result.tests.length === 0) failures.push(`${file} has no tests`);
		for (const { name, state, mayRetry } of result?.tests ?? []) {
			const test = `${file} > ${name}`;
			if (mayRetry) failures.push(`${test} allows a second attempt`);
			else if (state === "passed") passed++;
			else if (state !== "skipped") failures.push(test);
			else if (result?.isBroken || maySkip) skipped.push(test);
			else failures.push(`${test} was skipped, which CI does not allow`);
		}
	}

	if (exitCode !== 0 && failures.length === 0) failures.push(`Vitest ended with exit status ${exitCode}`);
	return { passed, failures, skipped };
}
