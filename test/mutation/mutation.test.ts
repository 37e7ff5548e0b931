import { existsSync } from "node:fs";
import { expect, test } from "vitest";
import { filesOf, readSuites, testFiles } from "../../scripts/test/suites.ts";
import { readGuards, testsOf } from "./guards.ts";
import { judge } from "./outcome.ts";

test("every listed file exists, and its tests belong to npm test", () => {
	const suites = readSuites();
	const existing = testFiles();
	const quick = suites.suites["quick"]?.stages.flat().flatMap((lane) => [...filesOf(lane, suites, existing).keys()]);
	const guards = [...readGuards()];

	expect(guards.filter(([file]) => !existsSync(file))).toEqual([]);
	expect(guards.flatMap(([file, guard]) => testsOf(file, guard)).filter((file) => !quick?.includes(file))).toEqual([]);
});

const source = "if (a &&\n\tb) refuse();";
const location = { start: { line: 1, column: 5 }, end: { line: 2, column: 3 } };
const mutants = (count: number, status: string, mutatorName = "BlockStatement") =>
	Array.from({ length: count }, () => ({ status, mutatorName, replacement: "false", location }));
const condition = mutants(1, "Survived", "ConditionalExpression");
const reason = { "a && b": "both are always true" };

test.each([
	["17 of 20", [...mutants(17, "Killed"), ...mutants(3, "Survived")], {}, 0],
	["mutants that no test executes", [...mutants(16, "Killed"), ...mutants(4, "NoCoverage")], {}, 1],
	["a condition without a reason", [...mutants(19, "Killed"), ...condition], {}, 1],
	["a condition with a reason", [...mutants(19, "Killed"), ...condition], reason, 0],
	["a reason does not raise the score", [...mutants(1, "Killed"), ...condition], reason, 1],
	["a reason that is no longer needed", mutants(1, "Killed"), reason, 1],
	["no mutants", mutants(1, "Ignored"), {}, 1],
])("judges %s", (_name, list, reasons, problemCount) => {
	expect(judge({ source, mutants: list }, reasons).problems).toHaveLength(problemCount);
});
