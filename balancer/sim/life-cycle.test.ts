import { afterAll, beforeAll, expect, test } from "vitest";
import { ExcuseCounts } from "../../test/support/excuses.ts";
import { isExploring } from "../../test/support/long.ts";
import { runSeed } from "./run.ts";

// docs/internals/proxy-simulation.md describes the model and the checks.

const onlySeed = process.env["SIM_SEED"];
const firstSeed = isExploring ? Math.floor(Math.random() * 2 ** 30) : 1;
const seedCount = isExploring ? 50_000 : 1_000;
const batchSize = 100;

// Errors for lost replies and aborted sleeps are frequent, and their stack traces are not used.
const { stackTraceLimit } = Error;
beforeAll(() => {
	Error.stackTraceLimit = 0;
});
afterAll(() => {
	Error.stackTraceLimit = stackTraceLimit;
});

const excused = new ExcuseCounts();
afterAll(() => console.info(String(excused)));

const batches = onlySeed
	? [[Number(onlySeed), 1]]
	: Array.from({ length: seedCount / batchSize }, (_, at) => [firstSeed + at * batchSize, batchSize]);

test.each(batches)("the four invariants hold from seed %i", async (first = 0, length = 0) => {
	const seeds = Array.from({ length }, (_, at) => first + at);
	const trace = onlySeed ? (line: string) => process.stdout.write(`${line}\n`) : undefined;

	const violations: string[] = [];
	for (const seed of seeds) {
		const { violation, excuses } = await runSeed(seed, trace);
		for (const excuse of excuses) excused.add(excuse);
		if (violation !== undefined) violations.push(`SIM_SEED=${seed}: ${violation}`);
	}
	expect(violations).toEqual([]);
});

test("the same seed is the same run", async () => {
	const traceOf = async (seed: number) => {
		const lines: string[] = [];
		await runSeed(seed, (line) => lines.push(line));
		return lines;
	};
	const first = await traceOf(1);

	expect(first.length).toBeGreaterThan(100);
	expect(await traceOf(1)).toEqual(first);
	expect(await traceOf(2)).not.toEqual(first);
});
