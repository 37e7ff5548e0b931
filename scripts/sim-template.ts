/** Simulates disco-template under faults: `npm run sim -- template --seeds 300000`. A violation exits with 1. */
import { parseArgs } from "node:util";
import { simulate } from "../template/runner/testing/simulate.ts";

const { values } = parseArgs({
	options: { first: { type: "string", default: "1" }, seeds: { type: "string", default: "300000" } },
});

const [first, count] = [Number(values.first), Number(values.seeds)];
const seedsByViolation = new Map<string, number[]>();
for (let seed = first; seed < first + count; seed++) {
	const { violations, trace } = await simulate(seed);
	for (const each of violations) seedsByViolation.set(each, [...(seedsByViolation.get(each) ?? []), seed]);
	if (count === 1) console.log(trace.join("\n"));
}

for (const [violation, seeds] of seedsByViolation)
	console.log(`${violation}: ${seeds.length} runs; show one with --first ${seeds[0]} --seeds 1`);
console.log(`${new Set([...seedsByViolation.values()].flat()).size} of ${count} runs have a violation`);
process.exitCode = seedsByViolation.size === 0 ? 0 : 1;
