import { relative } from "node:path";
import { BaseSequencer, type TestSpecification } from "vitest/node";
import { filesOf, readSuites, testFiles } from "./suites.ts";

/**
 * Starts files in the order of test/suites.json, which lists long ones first, so that all workers end at about the same
 * time.
 */
export class ListedOrder extends BaseSequencer {
	override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
		const [suites, existing] = [readSuites(), testFiles()];
		const lanes = Object.values(suites.suites).flatMap(({ stages }) => stages.flat());
		const order = lanes.flatMap((lane) => [...filesOf(lane, suites, existing).keys()]);
		const place = ({ moduleId }: TestSpecification) => order.indexOf(relative(".", moduleId));
		return files.toSorted((one, other) => place(one) - place(other));
	}
}
