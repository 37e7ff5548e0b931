/**
 * Looks for inputs that break a parser: `npm run fuzz -- dns 60s`. Without a name, it fuzzes every parser for the given
 * time. It keeps inputs that reach new code, and mutates them into more inputs.
 *
 * A parser must reject bad input with one of its own errors, and may use at most 512 MiB for any input within its
 * limits. The agent's parsers may block for at most 250 ms, and the other programs' parsers for a time proportional to
 * the input size. The exit code is 1 if a parser breaks these rules.
 *
 * - `expressions` looks for regular expressions in our sources that are too slow on some inputs.
 * - `--input PATH` tries the input in a file.
 * - `--seed N` selects different random inputs.
 * - `--wait 100ms` also reports the parsers that would reach the limit on a slower machine.
 * - `--keep` adds the inputs that were found to `test/fuzz/corpus`, which the test suite also runs.
 */
import { readdirSync } from "node:fs";
import { parseArgs } from "node:util";
import { parseDurationMs } from "../../lib/duration.ts";
import { waitMax } from "./engine/duration.ts";
import { checkExpressions } from "./engine/expressions.ts";
import { fuzz } from "./engine/fuzz.ts";
import { repeat } from "./engine/repeat.ts";

const { values, positionals } = parseArgs({
	allowPositionals: true,
	options: {
		input: { type: "string" },
		keep: { type: "boolean", default: false },
		seed: { type: "string", default: "1" },
		wait: { type: "string", default: `${waitMax}ms` },
	},
});
const expressions = "expressions";
const known = [...readdirSync("test/fuzz/targets").map((file) => file.replace(/\.ts$/, "")), expressions];
const names = positionals.filter((word) => !/^\d/.test(word));
const time = positionals.find((word) => /^\d/.test(word)) ?? "60s";
const unknown = names.find((name) => !known.includes(name));
if (unknown !== undefined) {
	console.error(`unknown parser ${unknown}; the parsers are ${known.join(", ")}`);
	process.exit(2);
}

const [only] = names;
if (values.input !== undefined) {
	if (only === undefined || names.length > 1) {
		console.error("--input needs the name of one parser");
		process.exit(2);
	}
	process.exit((await repeat(only, values.input, console.log)) ? 0 : 1);
}

let findings = 0;
for (const name of names.length === 0 ? known : names) {
	if (name === expressions) {
		findings += await checkExpressions(Number(values.seed), console.log);
		continue;
	}
	findings += await fuzz(name, {
		timeMs: parseDurationMs(time, "time"),
		waitMs: parseDurationMs(values.wait, "--wait"),
		seed: Number(values.seed),
		isKept: values.keep,
		say: (line) => console.log(line),
	});
}
process.exitCode = findings === 0 ? 0 : 1;
