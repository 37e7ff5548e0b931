import { appendFileSync } from "node:fs";
import type { Reporter, TestModule } from "vitest/node";
import type { FileResult } from "./results.ts";

/** Appends a line of JSON for each test file to the file that DISCO_TEST_RESULTS names. */
export default class ResultsReporter implements Reporter {
	onTestModuleEnd(module: TestModule): void {
		const { duration, collectDuration } = module.diagnostic();
		const result: FileResult = {
			file: module.relativeModuleId,
			seconds: (duration + collectDuration) / 1000,
			isBroken: [module, ...module.children.allSuites()].some((each) => each.errors().length > 0),
			tests: [...module.children.allTests()].map((test) => ({
				name: test.fullName,
				state: test.result().state,
				mayRetry: Boolean(test.options.retry),
			})),
		};
		appendFileSync(process.env["DISCO_TEST_RESULTS"] ?? "", `${JSON.stringify(result)}\n`);
	}
}
