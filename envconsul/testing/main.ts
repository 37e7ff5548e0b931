/** Simulates disco-env under faults: `npm run sim -- env --seeds 300000`. The exit code is 1 after a violation. */
import { parseArgs } from "node:util";
import { explore } from "./explore.ts";

const { values } = parseArgs({
	options: { first: { type: "string", default: "1" }, seeds: { type: "string", default: "300000" } },
});

// Each abort of a signal creates an error, whose stack would take much of the time.
Error.stackTraceLimit = 0;

const [first, count] = [Number(values.first), Number(values.seeds)];
const violations: string[] = [];
for (let seed = first; seed < first + count; seed++) {
	const violation = await explore(seed);
	if (violation !== undefined) violations.push(violation);
}

for (const violation of violations.sort((one, other) => one.length - other.length).slice(0, 10)) console.log(violation);
console.log(`${violations.length} of ${count} runs have a violation`);
process.exitCode = violations.length === 0 ? 0 : 1;
