import { writeFileSync } from "node:fs";
import { DiscoError } from "../../lib/errors.ts";
import { flagsHelp, parseFlags } from "../../lib/options/flags.ts";
import { showInvisible } from "../../lib/text/index.ts";
import { bytesOfText } from "../gotmpl/index.ts";
import { junitReport, type Outcome } from "./junit.ts";
import { readSpec, type SpecCase } from "./read-spec.ts";
import { type CaseResult, type RouteFunctions, runCase } from "./run-case.ts";
import { findUnreadCaseData, findUnreadSharedData, type Run } from "./unread-data.ts";

const flags = {
	junit: { kind: "string", usage: "Write the results to this file in JUnit format", placeholder: "path" },
	update: {
		kind: "bool",
		usage: "Overwrite the expected-output files with the actual output instead of comparing them",
	},
} as const;

const help = `Usage: disco-template test [options] SPEC...

  Test templates with recorded data, without an agent. A SPEC is a YAML file with test cases.

Options:
${flagsHelp(flags)}
`;

/**
 * Implements `disco-template test [-junit FILE] [-update] SPEC...`, which tests templates with recorded data, without a
 * server. Resolves with 0 if all cases passed, and with 1 otherwise. `-update` writes the expected files instead of
 * comparing them.
 */
export async function testCommand(
	args: readonly string[],
	print: (text: string) => void,
	routeFunctions: RouteFunctions,
): Promise<number> {
	const { values, rest: files, help: wantsHelp } = parseFlags(args, flags);
	if (wantsHelp) {
		print(help);
		return 0;
	}

	if (files.length === 0)
		throw new DiscoError("FLAG_VALUE_MISSING", "test: specify a file with test cases, such as haproxy.test.yaml");

	const outcomes: Outcome[] = [];
	const report = (outcome: Outcome) => {
		outcomes.push(outcome);
		printOutcome(outcome, print);
	};

	for (const file of files) {
		const runs: Run[] = [];
		for (const spec of await readSpec(file)) {
			const first = await runCase(spec, routeFunctions);
			const result = values.update === true ? await updateExpectedFile(spec, first, routeFunctions) : first;
			runs.push({ spec, result });
			report({ file, name: spec.name, failure: result.failure ?? findUnreadCaseData({ spec, result }) });
		}

		const failure = findUnreadSharedData(runs);
		if (failure !== undefined) report({ file, name: "the data of all cases", failure });
	}

	const failedCount = outcomes.filter(({ failure }) => failure !== undefined).length;
	print(`${outcomes.length - failedCount} passed, ${failedCount} failed\n`);
	if (values.junit !== undefined) writeFileSync(values.junit, junitReport(outcomes));
	return failedCount === 0 ? 0 : 1;
}

/** Writes the output of a failed case to its expected file. The case's other expectations must still hold. */
async function updateExpectedFile(
	spec: SpecCase,
	result: CaseResult,
	routeFunctions: RouteFunctions,
): Promise<CaseResult> {
	const { failure, text } = result;
	if (spec.expected.file === undefined || failure === undefined || text === undefined) return result;

	writeFileSync(spec.expected.file, bytesOfText(text));
	return runCase({ ...spec, expected: { ...spec.expected, file: undefined, text: undefined } }, routeFunctions);
}

const lineStarts = /^/gm;

/** Prints the result line of a case. If the case failed, the reason follows, indented. */
function printOutcome({ file, name, failure }: Outcome, print: (text: string) => void): void {
	if (failure === undefined) {
		print(`ok    ${file}: ${name}\n`);
		return;
	}

	print(`FAIL  ${file}: ${name}\n`);
	const indentedFailure = showInvisible(failure).replace(lineStarts, "      ").trimEnd();
	print(`${indentedFailure}\n`);
}
