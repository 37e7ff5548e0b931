import { spawnSync } from "node:child_process";
import { expect, test } from "vitest";
import { totalBytesMax } from "../../lib/process/limits.ts";
import { checkStart } from "./child.ts";

function variablesOf(count: number, bytes: number): Map<string, string> {
	return new Map(Array.from({ length: count }, (_, at) => [`V${at}`, "x".repeat(bytes)]));
}

const fitting = Math.floor(totalBytesMax() / 100_100) - 1;

// Other systems have no limit for a single variable.
test.runIf(process.platform === "linux").each([
	["the largest variable", variablesOf(1, 128 * 1024 - 4)],
	["a variable that is one byte larger", variablesOf(1, 128 * 1024 - 3)],
	["many variables", variablesOf(fitting, 100_000)],
	["too many variables", variablesOf(fitting + 3, 100_000)],
])("agrees with the system about %s", (_, variables) => {
	const { error } = spawnSync("/bin/sh", ["-c", ":"], { env: Object.fromEntries(variables) });
	const check = () => checkStart({ words: ["/bin/sh", "-c", ":"] }, variables, undefined);

	if (error === undefined) expect(check).not.toThrow();
	else expect(check).toThrow(/variable "V\d+" .* limit/);
});
